// A stream has the rows of its consumer groups (core/state/redis/consumer_group.h) after those of its
// entries.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/state/kv/collections/collection.h"

namespace patronus {

// The name of every entry's row is less.
inline constexpr std::string_view kGroupRowsBegin = "\xf0";

// How many elements clients see. They are the first rows.
[[nodiscard]] inline size_t length_of(ValueType type, const Collection& elements) {
  return type == ValueType::kStream ? elements.rows.rank(kGroupRowsBegin) : elements.size();
}

}  // namespace patronus
