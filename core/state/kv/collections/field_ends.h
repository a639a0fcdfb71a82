// When the fields of a hash expire, from protocol::kFieldExpiry on.
//
// The payload of such a field begins with a mark and its time. That counts from the epoch in the key's head,
// so a restore moves the times of any number of fields by changing the head alone. The head also has the
// earliest time, by which a namespace orders its hashes for removal (core/state/kv/expiry.cpp).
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
  // What comes before `rest`; empty for 0.
  [[nodiscard]] static std::string prefix(int64_t time_ms);
};

// The key in Collection::by_end. Without a row's name, it is less than all keys with this time.
[[nodiscard]] std::string field_end_key(int64_t time_ms, std::string_view row = {});
[[nodiscard]] int64_t time_in_end_key(std::string_view key);
// The lease time at which the key's first field expires; 0 if none does.
[[nodiscard]] int64_t first_field_end(const KeyView& entry);

}  // namespace patronus
