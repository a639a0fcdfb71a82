#include "io/programs/patronusctl/machine/renew.h"

#include <openssl/sha.h>
#include <openssl/x509.h>

#include <algorithm>

#include "io/base/json/base64.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/contract/cluster/joins.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/machine/own_node.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl {
namespace {

constexpr int64_t kRenewNodeDays = 120;  // renew when fewer days are left, of about 400

std::string body_of(const NodeId& node, const tls::CertificateInfo& before, const std::string& request) {
  contract::JoinRequest body{.id = node, .names = before.names, .certificate_request = request};
  std::erase(body.names, node);
  return contract::to_json(body);
}

bool shows_node_certificate(const Config& config) {
  return config.https_tls->certificate.path == config.peer_tls->certificate.path;
}

// If the cluster can't answer, the node on this machine signs by itself; it is known by its key, since its
// certificate may have expired.
HttpReply ask_node(const Config& config, const std::string& endpoint, const X509* own,
                   const std::string& body, Duration timeout) {
  const bool shows_it = shows_node_certificate(config);
  HttpClient client = client_of_own_node(config, timeout);
  auth::OpensslCrypto crypto(config.cluster_secrets.back());
  Question request = to(contract::kJoinCluster);
  request.headers = {"Authorization: Renewal " + auth::renewal_token(body, crypto)};
  request.body = body;
  HttpReply reply = client.ask(endpoint, request);
  if (!reply.certificate_expired && reply.status != 503) return reply;
  request.path = to(contract::kRenewOwnCertificate).path;
  request.trusts_anyone = shows_it;
  if (shows_it) request.pinned_key = key_pin_of(own);
  HttpReply alone = client.ask("https://" + config.advertised_api, request);
  return alone.status == 0 ? reply : alone;
}

}  // namespace

std::string key_pin_of(const X509* certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der);
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  if (size > 0) SHA256(der, static_cast<size_t>(size), reinterpret_cast<unsigned char*>(digest.data()));
  OPENSSL_free(der);
  return "sha256//" + json::base64_encode(digest);
}

Config read_node(const std::string& path) {
  Sources sources;
  std::vector<std::string> errors;
  read_config_file(path, sources, errors);
  sources.host_name = uv::host_name();
  sources.own_addresses = uv::own_addresses();
  if (!errors.empty()) throw Stop{kError, errors.front()};
  LoadedConfig loaded = make_config(sources);
  if (!loaded.errors.empty()) throw Stop{kError, loaded.errors.front()};
  if (!loaded.config.peer_tls || !loaded.config.listen_https)
    throw Stop{kError, "'" + path + "' does not configure a peer certificate, which this command requires"};
  return std::move(loaded.config);
}

HttpClient client_of_own_node(const Config& config, Duration timeout) {
  return {shows_node_certificate(config) ? config.peer_tls->authority.path : "", timeout};
}

int renew_node(const Connection& connection, const RenewOptions& options) {
  const Config config = read_node(options.config_file);
  const std::string& path = config.peer_tls->certificate.path;
  const std::string& key_path = config.peer_tls->key.path;
  const tls::Certificate own = certificate_in(or_stop(read_text(path)), path);
  const tls::CertificateInfo before = tls::describe(own.get());
  if (!options.always && before.not_after - now() > kRenewNodeDays * kDay) {
    report({{path, "valid until " + rfc3339_seconds(before.not_after) + "; not yet due for renewal"}},
           connection.printer);
    return kOk;
  }
  const auto [key, request] = or_stop(tls::make_signing_request(), "OpenSSL failed to generate a key: ");
  std::string endpoint =
      connection.endpoints.empty() ? "https://" + config.advertised_api : connection.endpoints.front();
  or_stop(complete_endpoint(endpoint), "", kUsage);
  const HttpReply reply = ask_node(config, endpoint, own.get(), body_of(config.node_id, before, request),
                                   connection.request_timeout());
  if (reply.certificate_expired && connection.endpoints.empty())
    throw Stop{kError,
               "this node's certificate has expired, so it cannot sign a new one; specify another node with "
               "--endpoint https://HOST:8443"};
  const std::optional<findings::Finding> moved = changed_address(options.config_file);
  if (moved) print_warning(moved->text + "; " + moved->remedy);
  if (reply.status != 200) return explain(reply);
  const Answer<contract::JoinAnswer> answer(reply);
  const std::string former = or_stop(read_text(key_path));
  // First write both keys, then the certificate, then only the new key. So key and certificate match whenever
  // the node starts, also after a power failure.
  for (const auto& [where, content, mode] :
       {std::tuple(key_path, key + former, kPrivate), std::tuple(path, answer->certificate, kPublic),
        std::tuple(key_path, key, kPrivate)}) {
    or_stop(write_file(where, content, mode, IfThere::kReplace));
    or_stop(give_to_service(where));
  }
  report({{path, "certificate for node " + config.node_id + ", valid until " + shown(answer->not_after)}},
         connection.printer);
  return kOk;
}

}  // namespace patronus::ctl
