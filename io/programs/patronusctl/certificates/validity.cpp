#include "io/programs/patronusctl/certificates/validity.h"

#include <algorithm>

#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

constexpr int64_t kDaysMax = 36'500;

int64_t read_time(const std::string& text, const std::string& option, int64_t otherwise) {
  if (text.empty()) return otherwise;
  if (const std::optional<int64_t> time = parse_time(text)) return *time / 1000;
  throw Stop{kUsage,
             "invalid " + option + " '" + text + "': expected a timestamp such as 2027-01-31T12:00:00Z"};
}

}  // namespace

tls::Validity validity_of(const Lifetime& lifetime, int64_t now) {
  if (lifetime.days < 1 || lifetime.days > kDaysMax)
    throw Stop{kUsage, "--days " + std::to_string(lifetime.days) + " is out of range; use 1 to " +
                           std::to_string(kDaysMax)};
  tls::Validity validity;
  validity.not_after = read_time(lifetime.not_after, "--not-after", now + lifetime.days * kDay);
  // If the end is in the past, the start must be before it.
  validity.not_before = read_time(lifetime.not_before, "--not-before",
                                  std::min(now - tls::kBackdatedSeconds, validity.not_after - kDay));
  if (validity.not_before >= validity.not_after)
    throw Stop{kUsage,
               "the certificate would expire before it becomes valid; check --not-before and --not-after"};
  return validity;
}

}  // namespace patronus::ctl
