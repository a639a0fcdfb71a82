// The server's part for certificates and revocation lists: at the start, and when their files change.
#include <utility>

#include "io/base/time_text.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"
#include "io/protocols/tls/certificate.h"

namespace patronus::uv {

void Server::use_certificates(Certificates&& certificates) {
  reloader_ = std::make_unique<CertificateReloader>(loop_.get());
  if (certificates.https) {
    use_certificate(std::move(*certificates.https), config_.https_tls->certificate.variable,
                    &TlsStreams::use_for_https);
  }
  if (certificates.peers) {
    use_certificate(std::move(*certificates.peers), config_.peer_tls->certificate.variable,
                    &TlsStreams::use_for_peers);
  }
  if (certificates.revocations) use_revocations(std::move(*certificates.revocations));
}

void Server::use_certificate(LoadedCertificate&& one, const std::string& variable,
                             void (TlsStreams::*take)(TlsStreams::Context)) {
  (streams_.get()->*take)(one.context);
  if (one.context->not_after() <= now().wall.unix_ms / 1000) {
    log_line(LogLevel::kError, "certificate",
             variable +
                 " has expired but remains in use because no other certificate is available; issue a new one "
                 "with patronusctl tls renew --dir DIR --node ID");
  }
  reloader_->add(std::move(one.watch), [this, take, variable](const tls::CertificateWatch::Found& found) {
    log_line(found.is_error ? LogLevel::kError : LogLevel::kInfo, "certificate", found.line);
    errors_.set(findings::kCertificateRejected, found.fresh ? "" : found.line, monotonic(), variable);
    if (!found.fresh) return;
    (streams_.get()->*take)(found.fresh);
    warn_of_own_revocation();
  });
}

void Server::use_revocations(LoadedRevocations&& revocations) {
  take_revocations(revocations.lists);
  reloader_->add(std::move(revocations.watch), [this](const tls::RevocationWatch::Found& found) {
    log_line(found.is_error ? LogLevel::kError : LogLevel::kInfo, "revocation", found.line);
    if (!found.is_reminder)
      errors_.set(findings::kRevocationsRejected, found.fresh ? "" : found.line, monotonic());
    if (found.fresh) take_revocations(found.fresh);
  });
}

void Server::take_revocations(const TlsStreams::Revocations& lists) {
  streams_->use_revocations(lists);
  driver_->publish_revocations(lists->published(), lists->pem());
  warn_of_own_revocation();
}

// The node continues. If other nodes refuse it, its health checks show that.
void Server::warn_of_own_revocation() {
  const TlsStreams::Revocations& lists = streams_->revocations();
  const TlsStreams::Context& own = streams_->peers();
  const std::optional<int64_t> at = lists && own ? lists->revoked_at(own->certificate()) : std::nullopt;
  if (!at) return errors_.set(findings::kCertificateRevoked, "", monotonic());
  const std::string message =
      "this node's certificate in " + config_.peer_tls->certificate.variable + " was revoked on " +
      rfc3339_seconds(*at) +
      " and is rejected by other nodes; issue a new one with patronusctl tls renew --dir DIR --node ID";
  log_line(LogLevel::kError, "revocation", message);
  errors_.set(findings::kCertificateRevoked, message, monotonic());
}

void Server::add_tls_figures(ProcessFigures& figures) const {
  for (const auto& [name, context] :
       {std::pair("https", streams_->https()), std::pair("peer", streams_->peers())}) {
    if (!context) continue;
    figures.certificates_end.emplace_back(name, static_cast<double>(context->not_after()));
    const tls::Context::AuthorityEnd& end = context->authority_end();
    if (end && (!figures.authority_end || static_cast<double>(end->second) < figures.authority_end->second))
      figures.authority_end = {end->first, static_cast<double>(end->second)};
  }
  if (const TlsStreams::Context& own = streams_->peers())
    figures.peer_key = {tls::key_name(own->certificate()), own->not_after()};
  if (const TlsStreams::Revocations& lists = streams_->revocations()) {
    figures.revocations_end = static_cast<double>(lists->next_update());
  }
  figures.authority_step = authority_step_;
  figures.authority_problem = authority_problem_;
  figures.tls_failures = static_cast<double>(streams_->failures());
}

}  // namespace patronus::uv
