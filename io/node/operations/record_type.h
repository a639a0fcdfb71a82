// Guesses the value type of a Record, which doesn't store it. The record of a Redis collection has an empty
// value and a special content type, but a client can write such a record too.
#pragma once

#include <cstdint>

#include "core/state/kv/item.h"
#include "core/state/result.h"

namespace patronus::api {

[[nodiscard]] inline ValueType apparent_type(const Record& record) {
  if (!record.value.view().empty()) return ValueType::kBytes;
  for (uint8_t number = 1; number <= static_cast<uint8_t>(kLastValueType); ++number) {
    if (record.content_type == content_type_of(ValueType{number})) return ValueType{number};
  }
  return ValueType::kBytes;
}

[[nodiscard]] inline bool may_be_collection(const Record& record) {
  return apparent_type(record) != ValueType::kBytes;
}

}  // namespace patronus::api
