#include "io/protocols/tls/watch.h"

#include "io/base/time_text.h"

namespace patronus::tls {
namespace {

Result<> check_dates(const CredentialFiles& files, const X509* certificate, int64_t now) {
  if (not_after(certificate) <= now) {
    return Error::invalid(files.certificate.text() + " expired on " +
                          rfc3339_seconds(not_after(certificate)) +
                          "; issue a new one with patronusctl tls renew --dir DIR --node ID");
  }
  if (not_before(certificate) > now) {
    return Error::invalid(files.certificate.text() + " is not valid before " +
                          rfc3339_seconds(not_before(certificate)) + "; check the system clocks");
  }
  return {};
}

}  // namespace

CertificateWatch::CertificateWatch(Role role, CredentialFiles files)
    : role_(role),
      files_(std::move(files)),
      changes_({files_.certificate.path, files_.key.path, files_.authority.path}) {}

Result<std::shared_ptr<const Context>> CertificateWatch::read(std::optional<int64_t> now) const {
  const auto good = TRY(read_credentials(files_));
  if (now) TRY(check_dates(files_, good.chain.front().get(), *now));
  return Context::make(role_, good).prefixed(files_.certificate.text() + " ");
}

Result<std::shared_ptr<const Context>> CertificateWatch::load() {
  changes_.begin();
  return read(std::nullopt);
}

std::optional<CertificateWatch::Found> CertificateWatch::look(int64_t now, AskedBy asked) {
  if (!changes_.look(now, asked)) return std::nullopt;
  auto outcome = read(now);
  if (outcome.ok()) {
    changes_.taken();
    const std::string until = rfc3339_seconds((*outcome)->not_after());
    return Found{std::move(*outcome), files_.certificate.text() + " was reloaded; valid until " + until,
                 false};
  }
  if (!changes_.refused()) return std::nullopt;
  return Found{nullptr, outcome.message() + "; keeping the previous certificate", true};
}

}  // namespace patronus::tls
