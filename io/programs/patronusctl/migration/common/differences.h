// What the copies from and to other servers report when they have compared both sides.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/keys/keys.h"

namespace patronus::ctl {

// Something that the destination doesn't have as the source has it.
struct Difference {
  BODY();
  enum class Kind : uint8_t {
    kNotCopied,  // it can't be read or stored
    kExists,     // the destination had another value, which stays
    kChanged,    // at the source, since it was copied
    kDiffers,    // at the destination, since it was copied
    kExtra,      // only the destination has the key
  };
  Kind FIELD_OR(kind, Kind::kNotCopied, contract::one_of("not_copied exists changed differs extra"));
  std::optional<int64_t> FIELD(database, contract::kOptional);  // only of Redis
  contract::AnyBytes key;                                       // blank: the whole database differs
  ROW("key", key.text, contract::kOptional);
  ROW("key_base64", key.base64, contract::kOptional);
  std::string FIELD(reason);

  [[nodiscard]] std::string shown_key() const { return key.text ? "'" + *key.text + "'" : key.shown(); }
};

// Prints a few differences of each kind and reason, and counts the others.
void print_differences(const std::vector<Difference>& differences);

// Prints advice for each kind of difference, and throws Stop if there are differences. `if_changed` is the
// advice for keys that changed at the source. Keys that only the destination has cause just a warning, since
// other clients may own them, unless `refuses_extra` is true.
void judge_differences(const std::vector<Difference>& differences, const std::string& if_changed,
                       bool refuses_extra = false);

}  // namespace patronus::ctl
