#include "io/programs/uv/certificates.h"

#include <utility>

#include "io/programs/uv/tls_node_issuer.h"

namespace patronus::uv {
namespace {

tls::NamedFile named(const PathSetting& setting) { return {setting.variable, setting.path}; }

std::optional<LoadedCertificate> load(tls::Role role, const TlsPaths& paths, const Config& config,
                                      std::vector<std::string>& errors) {
  tls::CertificateWatch watch(role,
                              {named(paths.certificate), named(paths.key), named(paths.authority),
                               role == tls::Role::kPeer ? config.node_id : NodeId{}, config.is_replica});
  auto context = watch.load();
  if (!context.ok()) {
    errors.push_back(context.message());
    return std::nullopt;
  }
  return LoadedCertificate{std::move(watch), std::move(*context)};
}

std::optional<LoadedRevocations> load_revocations(const Config& config, std::vector<std::string>& errors) {
  tls::RevocationWatch watch({named(*config.revocations), named(config.peer_tls->authority)});
  auto lists = watch.load();
  if (!lists.ok()) {
    errors.push_back(lists.message());
    return std::nullopt;
  }
  return LoadedRevocations{std::move(watch), std::move(*lists)};
}

}  // namespace

Certificates load_certificates(const Config& config, std::vector<std::string>& errors) {
  Certificates certificates;
  if (config.https_tls) certificates.https = load(tls::Role::kHttps, *config.https_tls, config, errors);
  // Both may use the same files; report an error in them only once.
  if (config.peer_tls && errors.empty()) {
    certificates.peers = load(tls::Role::kPeer, *config.peer_tls, config, errors);
  }
  if (config.revocations && config.peer_tls && errors.empty()) {
    certificates.revocations = load_revocations(config, errors);
  }
  certificates.joins = load_join_settings(config, errors);
  return certificates;
}

}  // namespace patronus::uv
