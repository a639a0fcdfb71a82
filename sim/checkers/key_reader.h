// Finds the keys of clients among the rows of a state.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/archive.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/key_rows.h"

namespace patronus::sim {

class KeyReader {
 public:
  // Rows must come in order. nullopt for any other row, and for a cleared key that waits to be removed.
  std::optional<KeyView> read(std::string_view key, std::string_view value) {
    if (!is_key_row(key) || is_system_namespace(key_name(key).ns)) return std::nullopt;
    Index& cleared = cleared_[std::string(key_name(key).ns)];
    if (is_clearing_row(key)) {
      cleared = deserialized<Clearing>(value).value().revision;
      return std::nullopt;
    }
    const KeyView row = decode_key_row(key, value).value();
    return row.mod_revision > cleared ? std::optional(row) : std::nullopt;
  }

 private:
  std::map<std::string, Index> cleared_;  // by namespace
};

}  // namespace patronus::sim
