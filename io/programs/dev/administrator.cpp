#include "io/programs/dev/administrator.h"

#include <optional>

#include "core/base/bytes.h"
#include "core/raft/entry.h"
#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/json/writer.h"
#include "io/contract/settings/config.h"
#include "io/programs/dev/loopback.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/setup_token.h"
#include "io/storage/archive/target.h"

namespace patronus::dev {
namespace {

constexpr size_t kPasswordBytes = 12;

std::string member_of(const LoopbackResponse& response, const std::string& name) {
  const std::variant<picojson::value, json::Error> parsed = json::parse(response.body);
  const auto* body = std::get_if<picojson::value>(&parsed);
  return body == nullptr ? "" : json::text_of(*body, name);
}

std::string failure(const std::string& what, const LoopbackResponse& response) {
  return "can't " + what + ": " +
         (response.status == 0 ? "the node doesn't respond" : member_of(response, "detail"));
}

// Returns the error, or nullopt if the node has users.
std::optional<std::string> create_first_user(const Address& node, auth::Crypto& crypto,
                                             const std::string& password) {
  const LoopbackResponse status = send_request(node, {"GET", "/api/v1/cluster/status"});
  const std::optional<ClusterId> cluster = backup::parse_cluster_id(member_of(status, "cluster_id"));
  if (!cluster) return failure("read the cluster's id", status);
  std::string id;
  Writer out(id);
  encode(out, *cluster);
  LoopbackRequest request{"POST", "/api/v1/auth/init-admin", "Setup " + auth::setup_token(id, crypto)};
  json::Writer body(request.json);
  body.begin_object()
      .field("email", kAdminEmail)
      .field("name", "Administrator")
      .field("password", password)
      .finish();
  const LoopbackResponse created = send_request(node, request);
  if (created.status == 201 || created.status == 409) return std::nullopt;
  return failure("create the administrator", created);
}

}  // namespace

std::variant<Credentials, std::string> set_up_administrator(const Address& node,
                                                            const std::string& cluster_secret,
                                                            const std::string& stored_token) {
  auth::OpensslCrypto crypto(cluster_secret);
  const std::string password =
      format_cluster_secret(crypto.mac("development password", "").substr(0, kPasswordBytes));
  if (std::optional<std::string> failed = create_first_user(node, crypto, password)) return *failed;

  Credentials credentials;
  if (!stored_token.empty() &&
      send_request(node, {"GET", "/api/v1/tokens", "Bearer " + stored_token}).status == 200)
    credentials.token = stored_token;

  LoopbackRequest login{"POST", "/api/v1/auth/login"};
  json::Writer(login.json).begin_object().field("email", kAdminEmail).field("password", password).finish();
  const LoopbackResponse session = send_request(node, login);
  if (session.status == 401) return credentials;
  if (session.status != 200) return failure("log in", session);
  credentials.password = password;
  const std::string bearer = "Bearer " + member_of(session, "access_token");

  if (credentials.token.empty()) {
    LoopbackRequest request{"POST", "/api/v1/tokens", bearer};
    json::Writer(request.json).begin_object().field("name", kTokenUser).field("role", "admin").finish();
    const LoopbackResponse created = send_request(node, request);
    // 403: the user is no administrator any more.
    if (created.status != 201 && created.status != 403) return failure("create a token", created);
    if (created.status == 201) credentials.token = member_of(created, "token");
  }
  // If this fails, the session expires by itself.
  (void)send_request(node, {"POST", "/api/v1/auth/logout", bearer});
  return credentials;
}

}  // namespace patronus::dev
