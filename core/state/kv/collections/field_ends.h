// When the fields of a hash expire, from protocol::kFieldExpiry on.
//
// The payload of an expiring field begins with a marker and the expiry time. That time is relative to the
// epoch in the key's head, so a restore shifts the times of all fields by changing only the head. The head
// also stores the earliest time, by which a namespace sorts its hashes for removal
// (core/state/kv/expiry.cpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/kv/item.h"

namespace patronus {

inline constexpr size_t kFieldTimeBytes = 8;

struct TimedPayload {
  int64_t time_ms = 0;  // after the epoch; 0: the field doesn't expire
  std::string_view rest;

  [[nodiscard]] static TimedPayload of(std::string_view payload);
  // The marker and the encoded time that precede `rest`; empty if `time_ms` is 0.
  [[nodiscard]] static std::string prefix(int64_t time_ms);
};

// A field's key in Collection::by_end. Without `row`, the result is a lower bound for all keys with this
// time.
[[nodiscard]] std::string field_end_key(int64_t time_ms, std::string_view row = {});
[[nodiscard]] int64_t time_in_end_key(std::string_view key);
// The lease time at which the key's first field expires; 0 if none does.
[[nodiscard]] int64_t first_field_end(const KeyView& entry);

}  // namespace patronus
