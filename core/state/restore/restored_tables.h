// The bundled application's rows that a restore brings, loaded into components of their own.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/bundled.h"
#include "core/state/component.h"

namespace patronus {

struct RestoredTables {
  // Loads a row, and returns an error message if it is invalid. Ignores kinds of rows that a restore doesn't
  // replace.
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    Index applied) {
    std::optional<std::string> fault;
    each_bundled(components, [&](auto& component) {
      if (component.is_restored(static_cast<RowKind>(key.front())))
        fault = component.load_row(key, value, {applied});
    });
    return fault;
  }
  [[nodiscard]] size_t quota_bytes() const {
    size_t bytes = 0;
    each_bundled(components, [&](const auto& component) { bytes += component.quota_bytes(); });
    return bytes;
  }

  WithBundledComponents<> components;
};

}  // namespace patronus
