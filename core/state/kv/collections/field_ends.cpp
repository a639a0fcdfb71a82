#include "core/state/kv/collections/field_ends.h"

#include <algorithm>

#include "core/state/kv/collections/collection.h"
#include "core/state/rows.h"

namespace patronus {
namespace {

// Starts the payload of a field that expires. It is unambiguous: other payloads start with a varint in its
// shortest form, and these two bytes are not one.
constexpr std::string_view kTimedMark{"\x80\0", 2};

}  // namespace

TimedPayload TimedPayload::of(std::string_view payload) {
  if (!payload.starts_with(kTimedMark) || payload.size() < kTimedMark.size() + kFieldTimeBytes)
    return {0, payload};
  payload.remove_prefix(kTimedMark.size());
  return {time_in_end_key(payload), payload.substr(kFieldTimeBytes)};
}

std::string TimedPayload::prefix(int64_t time_ms) {
  return time_ms == 0 ? std::string() : std::string(kTimedMark) + field_end_key(time_ms);
}

std::string field_end_key(int64_t time_ms, std::string_view row) {
  return row_name(static_cast<uint64_t>(time_ms)).append(row);
}

// The time is clamped, since a client can store any bytes with RESTORE.
int64_t time_in_end_key(std::string_view key) {
  uint64_t time_ms = 0;
  for (const char byte : key.substr(0, kFieldTimeBytes)) time_ms = time_ms << 8U | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(std::clamp<uint64_t>(time_ms, 1, kFieldTimeMax));
}

int64_t first_field_end(const KeyView& entry) {
  if (entry.type != ValueType::kHash) return 0;
  const CollectionHead head = CollectionHead::of(entry.head);
  return head.first_time_ms == 0 ? 0 : std::max<int64_t>(head.epoch_ms + head.first_time_ms, 1);
}

}  // namespace patronus
