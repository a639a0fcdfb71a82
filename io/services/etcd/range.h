// Requests for ranges of keys, and their responses.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/kv/item.h"
#include "core/state/kv/key_range.h"
#include "io/services/etcd/message.h"
#include "io/services/etcd/responses.h"

namespace patronus::etcd {

inline constexpr Field kRangeKeys{2, "kvs"};

struct RangeRequest {
  enum class Order : uint8_t { kNone, kAscend, kDescend };
  enum class Target : uint8_t { kKey, kVersion, kCreate, kMod, kValue };

  std::string key;
  std::string end;
  uint64_t limit = 0;    // 0: none
  int64_t revision = 0;  // 0 or less: the latest
  Order order = Order::kNone;
  Target target = Target::kKey;
  bool is_stale = false;
  bool keys_only = false;
  bool count_only = false;
  // Of the revisions; 0: no such bound.
  uint64_t min_mod = 0;
  uint64_t max_mod = 0;
  uint64_t min_create = 0;
  uint64_t max_create = 0;

  [[nodiscard]] KeyRange range() const { return {key, end}; }
  // Whether the key is within the bounds of the revisions.
  [[nodiscard]] bool selects(const KeyView& one) const;
  // Whether the response depends on all keys, and not only on the first ones.
  [[nodiscard]] bool needs_all() const {
    return order == Order::kDescend || target != Target::kKey ||
           (min_mod | max_mod | min_create | max_create) != 0;
  }
};
[[nodiscard]] RangeRequest read_range(const Message& in);

// What a step of a batch has read.
struct Found {
  std::vector<KeyView> keys;
  uint64_t count = 0;  // of all keys in the range
};

// Adds the fields of a RangeResponse, besides the header. Selects, sorts and limits the keys as requested.
void put_found(Out& out, const RangeRequest& request, Found&& found);
// The fields that follow the keys.
void put_count(Out& out, bool has_more, uint64_t count);

}  // namespace patronus::etcd
