#include "io/programs/dev/administrator.h"

#include <optional>

#include "core/base/bytes.h"
#include "core/raft/entry.h"
#include "io/contract/accounts/sessions.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/accounts/users.h"
#include "io/contract/applications/access_points.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/codec.h"
#include "io/contract/problem.h"
#include "io/contract/settings/config.h"
#include "io/programs/dev/loopback.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/setup_token.h"
#include "io/storage/archive/target.h"

namespace patronus::dev {
namespace {

constexpr size_t kPasswordBytes = 12;

std::string failure(const std::string& what, const curl::Reply& response) {
  return "can't " + what + ": " +
         (response.status == 0 ? "the node is not responding"
                               : contract::from_json<contract::Problem>(response.body).detail);
}

// Also succeeds if the node already has users.
Result<> create_first_user(const Address& node, auth::Crypto& crypto, const std::string& password) {
  const curl::Reply status = send_request(node, contract::kGetStatus.path);
  const std::optional<ClusterId> cluster =
      backup::parse_cluster_id(contract::from_json<contract::ClusterStatus>(status.body).cluster_id);
  if (!cluster) return Error::failed(failure("read the cluster ID", status));
  std::string id;
  Writer out(id);
  encode(out, *cluster);
  const contract::FirstAdmin admin{
      .email = std::string(kAdminEmail), .name = "Administrator", .password = password};
  const curl::Reply created =
      send_request(node, contract::kInitAdmin.path, "Setup " + auth::setup_token(id, crypto), to_json(admin));
  if (created.status == 201 || created.status == 409) return {};
  return Error::failed(failure("create the administrator", created));
}

}  // namespace

Result<Credentials> set_up_administrator(const Address& node, const std::string& cluster_secret,
                                         const std::string& stored_token) {
  auth::OpensslCrypto crypto(cluster_secret);
  const std::string password =
      format_cluster_secret(crypto.mac("development password", "").substr(0, kPasswordBytes));
  TRY(create_first_user(node, crypto, password));

  Credentials credentials;
  if (!stored_token.empty() &&
      send_request(node, contract::kListTokens.path, "Bearer " + stored_token).status == 200)
    credentials.token = stored_token;

  const contract::Credentials login{.email = std::string(kAdminEmail), .password = password};
  const curl::Reply session = send_request(node, contract::kLogIn.path, "", to_json(login));
  if (session.status == 401) return credentials;
  if (session.status != 200) return Error::failed(failure("log in", session));
  credentials.password = password;
  const std::string bearer = "Bearer " + contract::from_json<contract::Tokens>(session.body).access_token;

  if (credentials.token.empty()) {
    const contract::NewToken request{.name = std::string(kTokenUser), .role = "admin"};
    const curl::Reply created = send_request(node, contract::kCreateToken.path, bearer, to_json(request));
    // 403: the user is no longer an administrator.
    if (created.status != 201 && created.status != 403)
      return Error::failed(failure("create a token", created));
    if (created.status == 201)
      credentials.token = contract::from_json<contract::CreatedToken>(created.body).token;
  }
  // If this fails, the session expires by itself.
  (void)send_request(node, contract::kLogOut.path, bearer, "");
  return credentials;
}

void revoke_no_password_token(const Address& node, const std::string& token) {
  (void)send_request(node,
                     std::string(contract::kListTokens.path) + "/" + std::string(contract::kNoPasswordToken),
                     "Bearer " + token, std::nullopt, "DELETE");
}

}  // namespace patronus::dev
