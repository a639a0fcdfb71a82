// What a node must know of the commands that deliver a stream's entries to the consumers of a group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/redis/redis_ops.h"

namespace patronus::redis {

// Errors for a blocked consumer, in clusters before protocol::kRedis74.
inline constexpr std::string_view kStreamIsGone = "UNBLOCKED the stream key no longer exists";
inline constexpr std::string_view kGroupIsGone =
    "NOGROUP the consumer group this client was blocked on no longer exists";

// The parsed arguments of XREADGROUP. The views point into those arguments.
struct GroupRead {
  std::string_view error = {};  // if set, parsing has stopped and the other fields are incomplete
  std::string_view group = {};
  std::string_view consumer = {};
  size_t count = 0;  // 0: no COUNT option
  std::optional<int64_t> timeout_ms = {};
  bool needs_ack = true;
  Words keys = {};
  Words ids = {};

  [[nodiscard]] static GroupRead of(Words args);
};

// The error if the stream or its group doesn't exist.
[[nodiscard]] std::string no_group_to_read(std::string_view key, std::string_view group);
// The name of the queue in which a group's blocked consumers wait (holdings.h). Blocking pops use the key
// itself.
[[nodiscard]] std::string queue_of_group(std::string_view key, std::string_view group);
// How many waiting consumers these entries can serve, if each reads with this COUNT.
[[nodiscard]] size_t consumers_served(size_t entries, size_t count);
// True for a single command that only moves entries to a consumer.
[[nodiscard]] bool is_delivery(const Unit& unit);

}  // namespace patronus::redis
