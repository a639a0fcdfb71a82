#include "io/protocols/tls/revocation_watch.h"

#include "io/base/time_text.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/credentials.h"

namespace patronus::tls {
namespace {

constexpr const char* kListRemedy = "; use the ca.crl that patronusctl tls init, tls revoke and tls crl make";
constexpr int64_t kRemindEvery = int64_t{24} * 60 * 60;

}  // namespace

RevocationWatch::RevocationWatch(RevocationFiles files)
    : files_(std::move(files)), changes_({files_.lists.path, files_.authority.path}) {}

Result<std::shared_ptr<const RevocationLists>> RevocationWatch::read() const {
  std::string pem;
  if (std::string error = read_file(files_.lists, kListRemedy, pem); !error.empty())
    return Error::invalid(error);
  auto lists = parse_lists(pem);
  if (!lists.ok()) return Error::invalid(files_.lists.text() + " " + lists.message() + kListRemedy);
  const auto authorities = TRY(read_authorities(files_.authority));
  auto made = RevocationLists::make(std::move(*lists), authorities);
  if (!made.ok()) {
    return Error::invalid(files_.lists.text() + " " + made.message() +
                          "; use the ca.crl of the authority in " + files_.authority.text());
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
                               "; use the newest, or restart the node to take this one all the same");
    }
  }
  if (outcome.ok()) {
    changes_.taken();
    in_use_ = *outcome;
    reminded_at_.reset();
    return Found{in_use_,
                 files_.lists.text() + " has changed and is used from now on; it revokes " +
                     std::to_string(in_use_->revoked_count()) + ", and the next is due on " +
                     rfc3339_seconds(in_use_->next_update()),
                 false};
  }
  if (!changes_.refused()) return std::nullopt;
  return Found{nullptr, outcome.message() + "; what was read before stays in use", true};
}

// An expired list stays in use. Its next update only limits the age of copies. If nodes refused all peers
// from then on, the cluster would fail although nothing was revoked.
std::optional<RevocationWatch::Found> RevocationWatch::remind(int64_t now) {
  if (!in_use_ || in_use_->next_update() > now) return std::nullopt;
  if (reminded_at_ && now - *reminded_at_ < kRemindEvery) return std::nullopt;
  reminded_at_ = now;
  return Found{nullptr,
               files_.lists.text() + " ran out on " + rfc3339_seconds(in_use_->next_update()) +
                   " and stays in use: what it revokes is refused; sign another with patronusctl tls crl",
               true};
}

}  // namespace patronus::tls
