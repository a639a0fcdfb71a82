// Compares a key at the source with its copy, and tells which side has caused a difference.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/programs/patronusctl/migration/common/differences.h"
#include "io/programs/patronusctl/migration/redis/reading.h"

namespace patronus::ctl::moving {

// What the copy did with a key, and the key's digest and expiry at that time. kAbsent: the source didn't have
// the key. kStored: the key was written. kTaken: the destination already had the key, and kept it. kFailed:
// the key couldn't be copied.
struct CopyRecord {
  enum class State : uint8_t { kAbsent, kStored, kTaken, kFailed };

  State state = State::kAbsent;
  uint64_t digest = 0;
  std::optional<Expiry> expiry = {};
  std::optional<Expiry> first_expiry = {};  // see Reading
  std::optional<Expiry> last_expiry = {};

  [[nodiscard]] static CopyRecord of(const Reading& source, State state) {
    return {state, source.digest(), source.expiry, source.first_expiry(), source.last_expiry()};
  }
};

struct DestinationLimits {
  int64_t ttl_ms_max = INT64_MAX;
  bool has_field_expiry = true;

  [[nodiscard]] bool shortens(const std::optional<Expiry>& expiry) const {
    return expiry && expiry->latest_ms - steady_ms() > ttl_ms_max;
  }
};

struct Comparison {
  enum class Outcome : uint8_t { kNothing, kEqual, kExpired, kDifferent };

  Outcome outcome = Outcome::kNothing;
  Difference::Kind kind = Difference::Kind::kNotCopied;  // these two only with kDifferent
  std::string reason = {};
};

[[nodiscard]] Comparison compare_key(const Reading& source, const Reading& copy, const CopyRecord& record,
                                     const DestinationLimits& destination);
// Classifies a key that the source no longer has: it has expired, or a client has deleted it.
[[nodiscard]] Comparison compare_vanished_key(const CopyRecord& record);
// Whether the destination has the key as the copy has left it, apart from expiry.
[[nodiscard]] bool is_as_recorded(const Reading& copy, const CopyRecord& record,
                                  const DestinationLimits& destination);

}  // namespace patronus::ctl::moving
