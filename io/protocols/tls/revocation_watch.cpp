#include "io/protocols/tls/revocation_watch.h"

#include "io/base/time_text.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/credentials.h"

namespace patronus::tls {
namespace {

constexpr const char* kListRemedy = "; use the ca.crl created by patronusctl tls init, tls revoke or tls crl";
constexpr int64_t kRemindEvery = int64_t{24} * 60 * 60;

}  // namespace

RevocationWatch::RevocationWatch(RevocationFiles files)
    : files_(std::move(files)), changes_({files_.lists.path, files_.authority.path}) {}

Result<std::shared_ptr<const RevocationLists>> RevocationWatch::read() const {
  const std::string pem = TRY(read_file(files_.lists, kListRemedy));
  auto lists = parse_lists(pem);
  if (!lists.ok()) return Error::invalid(files_.lists.text() + " " + lists.message() + kListRemedy);
  const auto authorities = TRY(read_authorities(files_.authority));
  auto made = RevocationLists::make(std::move(*lists), authorities);
  if (!made.ok()) {
    return Error::invalid(files_.lists.text() + " " + made.message() +
                          "; use the ca.crl issued by the CA in " + files_.authority.text());
  }
  return made;
}

Result<std::shared_ptr<const RevocationLists>> RevocationWatch::load() {
  changes_.begin();
  auto outcome = read();
  if (outcome.ok()) in_use_ = *outcome;
  return outcome;
}

std::optional<RevocationWatch::Found> RevocationWatch::look(int64_t now, AskedBy asked) {
  if (!changes_.look(now, asked)) return remind(now);
  auto outcome = read();
  if (const auto* fresh = outcome.if_ok(); fresh != nullptr && in_use_) {
    const std::string older = (*fresh)->older_than(*in_use_);
    if (!older.empty()) {
      outcome = Error::invalid(files_.lists.text() + " " + older +
                               "; use the latest CRL, or restart the node to load this one anyway");
    }
  }
  if (outcome.ok()) {
    changes_.taken();
    in_use_ = *outcome;
    reminded_at_.reset();
    return Found{in_use_,
                 files_.lists.text() +
                     " was reloaded; revoked certificates: " + std::to_string(in_use_->revoked_count()) +
                     ", next update due on " + rfc3339_seconds(in_use_->next_update()),
                 false};
  }
  if (!changes_.refused()) return std::nullopt;
  return Found{nullptr, outcome.message() + "; keeping the previous CRL", true};
}

// An expired list stays in use. Its next update only limits the age of copies. If nodes refused all peers
// from then on, the cluster would fail although nothing was revoked.
std::optional<RevocationWatch::Found> RevocationWatch::remind(int64_t now) {
  if (!in_use_ || in_use_->next_update() > now) return std::nullopt;
  if (reminded_at_ && now - *reminded_at_ < kRemindEvery) return std::nullopt;
  reminded_at_ = now;
  return Found{nullptr,
               files_.lists.text() + " expired on " + rfc3339_seconds(in_use_->next_update()) +
                   " but is still enforced; sign a new CRL with patronusctl tls crl --dir DIR",
               true, true};
}

}  // namespace patronus::tls
