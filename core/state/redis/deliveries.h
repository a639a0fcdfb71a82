// What a node must know of the commands that deliver a stream's entries to the consumers of a group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/redis/redis_ops.h"

namespace patronus::redis {

// For a consumer that was blocked, before protocol::kRedis74.
inline constexpr std::string_view kStreamIsGone = "UNBLOCKED the stream key no longer exists";
inline constexpr std::string_view kGroupIsGone =
    "NOGROUP the consumer group this client was blocked on no longer exists";

// The words of XREADGROUP, at which it points.
struct GroupRead {
  std::string_view error = {};  // if it isn't empty, the other fields have what came before the wrong word
  std::string_view group = {};
  std::string_view consumer = {};
  size_t count = 0;  // 0: it names none
  std::optional<int64_t> timeout_ms = {};
  bool needs_ack = true;
  Words keys = {};
  Words ids = {};

  [[nodiscard]] static GroupRead of(Words args);
};

// The error if the stream or its group doesn't exist.
[[nodiscard]] std::string no_group_to_read(std::string_view key, std::string_view group);
// The name under which a group's consumers have their places (holdings.h), instead of the stream's key.
[[nodiscard]] std::string queue_of_group(std::string_view key, std::string_view group);
// For how many of the waiting consumers the entries suffice, if all have this GroupRead::count.
[[nodiscard]] size_t consumers_served(size_t entries, size_t count);
// True for a single command that only moves entries to a consumer.
[[nodiscard]] bool is_delivery(const Unit& unit);

}  // namespace patronus::redis
