// What the copies from and to other servers report when they have compared both sides.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {

// Something that the destination doesn't have as the source has it.
struct Difference {
  enum class Kind : uint8_t {
    kNotCopied,  // it can't be read or stored
    kExists,     // the destination had another value, which stays
    kChanged,    // at the source, since it was copied
    kDiffers,    // at the destination, since it was copied
  };
  Kind kind = Kind::kNotCopied;
  std::optional<int64_t> database;  // only of Redis
  contract::AnyBytes key;           // blank: it is about the database
  std::string reason;

  [[nodiscard]] std::string shown_key() const { return key.text ? "'" + *key.text + "'" : key.shown(); }
  contract::Object table() {
    return {{"kind", kind, contract::one_of("not_copied exists changed differs")},
            {"database", database, contract::kOptional},
            {"key", key.text, contract::kOptional},
            {"key_base64", key.base64, contract::kOptional},
            {"reason", reason}};
  }
};

// Prints what helps, and throws Stop unless there are none. `if_changed` is for a source that has changed.
inline void judge_differences(const std::vector<Difference>& differences, const std::string& if_changed) {
  const auto has = [&](Difference::Kind kind) {
    return std::ranges::count(differences, kind, &Difference::kind) > 0;
  };
  if (has(Difference::Kind::kExists)) print_error("existing keys were kept; --replace overwrites them");
  if (has(Difference::Kind::kChanged)) print_error(if_changed + ", then run this again with --replace");
  if (has(Difference::Kind::kNotCopied) || has(Difference::Kind::kDiffers))
    throw Stop{kError, "the copy is incomplete"};
  if (!differences.empty()) throw Stop{kConflict};
}

}  // namespace patronus::ctl
