// How the elements of collections are encoded (core/state/kv/collections/collection.h), for commands that
// read several types, and for the HTTP API. They accept any bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/protocol.h"
#include "core/state/kv/collections/collection.h"

namespace patronus::redis {

// The payload of a hash's field.
struct Field {
  uint64_t arrival = 0;
  std::string_view value;
  int64_t time_ms = 0;  // TimedPayload::time_ms

  [[nodiscard]] std::string encoded() const;
  [[nodiscard]] static Field of(std::string_view payload, protocol::Version version);
};

// Maps a score to an integer with the same sort order. 0.0 and -0.0 give the same integer.
[[nodiscard]] uint64_t score_order(double score);
[[nodiscard]] std::string encode_score(double score);
// Decodes the score from a member's payload, or from a key of Collection::by_score.
[[nodiscard]] double score_in(std::string_view bytes);

// A list element's row name is its position: an integer with an optional fraction. So an insert never
// renumbers other elements. These return a position before the first element, after the last, and between two
// neighbours. The first position in an empty list is position_after("").
[[nodiscard]] std::string position_before(std::string_view first);
[[nodiscard]] std::string position_after(std::string_view last);
[[nodiscard]] std::string position_between(std::string_view before, std::string_view after);

[[nodiscard]] std::string encode_id(StreamId id);
[[nodiscard]] StreamId id_in(std::string_view row_name);
[[nodiscard]] std::string id_text(StreamId id);

}  // namespace patronus::redis
