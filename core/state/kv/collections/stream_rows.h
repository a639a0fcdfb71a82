// In a stream, the rows of the consumer groups (core/state/redis/consumer_group.h) follow the rows of the
// entries.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/state/kv/collections/collection.h"

namespace patronus {

// The row names of all entries sort before this prefix.
inline constexpr std::string_view kGroupRowsBegin = "\xf0";

// How many elements clients see. They are the first rows.
[[nodiscard]] inline size_t length_of(ValueType type, const Collection& elements) {
  return type == ValueType::kStream ? elements.rows.rank(kGroupRowsBegin) : elements.size();
}

}  // namespace patronus
