// The server's part in a replacement of the CA: it updates its own files, and reports when it uses them.
#include <optional>
#include <string>
#include <utility>

#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"
#include "io/programs/uv/tls_node_issuer.h"
#include "io/programs/uv/trust_files.h"
#include "io/protocols/auth/secret.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"
#include "io/protocols/tls/trust.h"
#include "io/services/authority/authority_change.h"
#include "io/services/authority/stored_authority.h"

namespace patronus::uv {
namespace {

// Reissues this node's certificate for its existing key, so that only one file changes, and the deny list
// still matches the node.
Result<> reissue_own(const TlsPaths& paths, Driver& driver, int64_t now_s) {
  const std::string& path = paths.certificate.path;
  const auto chain = TRY(tls::parse_certificates(pem_in(path)).prefixed(path + " "));
  const std::optional<api::StoredAuthority> authority = api::stored_authority(driver.node().store());
  std::optional<std::string> key =
      authority ? driver.secrets().unwrap(authority->wrapped_key, api::kAuthorityKeyPlace) : std::nullopt;
  if (!authority || !key) return Error::failed("can't decrypt the certificate signing key");
  tls::CertificateInfo info = tls::describe(chain.front().get());
  std::erase(info.names, info.node);
  auth::NodeIssuer::Asked request{authority->certificate, std::move(*key), "", info.node, info.names, now_s};
  const auto issued = issue_for_key(request, X509_get0_pubkey(chain.front().get()));
  auth::wipe(request.key);
  if (!issued.ok()) return issued.error();
  std::string content = issued->certificate + authority->certificate;
  if (const auto own_key = tls::parse_private_key_of(chain.front().get(), pem_in(path)); own_key.ok())
    content += tls::key_pem(own_key->get());
  return rewrite_file(path, content);
}

bool uses_certificate_in(const TlsPaths& paths, const tls::Context& context) {
  return tls::with_authorities(pem_in(paths.certificate.path))
      .starts_with(tls::to_pem(context.certificate()));
}

}  // namespace

Result<> Server::update_tls_files(contract::AuthorityChange change) {
  if (!config_.peer_tls) return Error::failed("it doesn't use TLS between nodes");
  const TlsPaths& peer = *config_.peer_tls;
  // A node trusts no CA but the cluster's.
  change.retired = tls::without_authorities(change.retired + pem_in(peer.authority.path), change.authorities);
  if (change.step >= contract::AuthorityStep::kReissue) {
    const int64_t now_s = driver_->node().cluster_stamp(now()).wall_ms / 1000;
    if (!tls::is_signed_by(pem_in(peer.certificate.path), change.authorities))
      TRY(reissue_own(peer, *driver_, now_s));
    if (config_.https_tls && tls::depends_on(pem_in(config_.https_tls->certificate.path), change.retired))
      TRY(reissue_own(*config_.https_tls, *driver_, now_s));
  }
  // The node would refuse to start with a CA that it no longer trusts.
  if (change.step >= contract::AuthorityStep::kDrop && config_.node_authority &&
      !tls::is_signed_by(pem_in(config_.node_authority->path), change.authorities) &&
      !lacks_node_authority(config_))
    TRY(remove_file(config_.node_authority->path));
  return follow_authority_change(peer.authority.path, config_.revocations ? config_.revocations->path : "",
                                 change);
}

bool Server::uses_tls_files() const {
  if (!config_.peer_tls) return false;
  const std::string trusted = tls::with_authorities(pem_in(config_.peer_tls->authority.path));
  return tls::with_authorities(streams_->peers()->authorities()) == trusted &&
         uses_certificate_in(*config_.peer_tls, *streams_->peers()) &&
         (!config_.https_tls || uses_certificate_in(*config_.https_tls, *streams_->https())) &&
         (!config_.revocations || tls::lists_of(trusted, streams_->revocations()->pem()) ==
                                      tls::lists_of(trusted, pem_in(config_.revocations->path)));
}

// This blocks the event loop for a few small writes, but only at the three steps of a CA replacement, which
// is rare.
void Server::follow_authority() {
  const Node& node = driver_->node();
  // A node that replays its log must not take steps that are long past.
  const auto change = node.vouches(now()) ? api::unfinished_authority_change(node.store()) : std::nullopt;
  if (!change || change->revision == authority_step_)
    return errors_.set(findings::kAuthorityStalled, "", monotonic());
  const Result<> updated = update_tls_files(*change);
  errors_.set(findings::kAuthorityStalled, updated.message(), monotonic());
  if (std::exchange(authority_problem_, updated.message()) != authority_problem_ && !updated.ok())
    log_line(LogLevel::kError, "certificate", "can't follow the CA replacement: " + authority_problem_);
  if (updated.ok() && uses_tls_files()) authority_step_ = change->revision;
}

}  // namespace patronus::uv
