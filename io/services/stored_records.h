// Reads the records that services keep as keys of system namespaces.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/archive.h"
#include "core/state/kv/key_range.h"
#include "core/state/state_view.h"

namespace patronus::api {

// Empty if the key doesn't exist.
[[nodiscard]] inline std::string stored_value(const StateView& state, std::string_view ns,
                                              std::string_view key) {
  const std::optional<KeyView> stored = state.get(ns, key);
  return stored ? std::string(stored->value) : std::string();
}

// nullopt if the key doesn't exist, or if its value is not a valid T.
template <typename T>
[[nodiscard]] std::optional<T> stored_record(const StateView& state, std::string_view ns,
                                             std::string_view key) {
  const std::optional<KeyView> stored = state.get(ns, key);
  return stored ? deserialized<T>(stored->value) : std::nullopt;
}

// The valid records whose keys start with `prefix`, by the rest of their keys.
template <typename T>
[[nodiscard]] std::map<std::string, T> stored_records(const StateView& state, std::string_view ns,
                                                      std::string_view prefix) {
  std::map<std::string, T> records;
  state.kv().for_each(ns, {prefix, kNoEnd}, SIZE_MAX, [&](const KeyView& stored) {
    if (!stored.key.starts_with(prefix)) return false;
    if (std::optional<T> record = deserialized<T>(stored.value))
      records.emplace(stored.key.substr(prefix.size()), std::move(*record));
    return true;
  });
  return records;
}

}  // namespace patronus::api
