// What the commands for streams and for their consumer groups share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/state/redis/call.h"

namespace patronus::redis {

inline constexpr StreamId kLastId{UINT64_MAX, UINT64_MAX};

// One bound of an id range. An open bound excludes its id.
struct IdBound {
  StreamId id;
  bool is_open = false;
};
struct IdRange {
  IdBound low = {};
  IdBound high = {kLastId};
};

[[nodiscard]] std::optional<StreamId> parse_stream_id(std::string_view text, uint64_t missing_sequence = 0);
// These fail the command if the text is not a valid id.
[[nodiscard]] StreamId read_id(std::string_view text, uint64_t missing_sequence = 0);
[[nodiscard]] IdBound read_id_bound(std::string_view text, bool is_upper);

[[nodiscard]] Object open_stream(Call& c, std::string_view key);
// The number of entries before the id. With `includes_it`, an entry with that id counts too.
[[nodiscard]] size_t rank_of_id(const Object& stream, StreamId id, bool includes_it);
// 0-0 if the stream is empty.
[[nodiscard]] StreamId first_id(const Call& c, const Object& stream);
// The number of fields and values that a packed entry declares, limited by its size in bytes.
[[nodiscard]] size_t words_of_entry(std::string_view packed);
// Validates rows from RESTORE: true if each entry is exactly one packed list of strings.
[[nodiscard]] bool has_whole_entries(Call& c, const Collection& stream);
void reply_entry(Call& c, const Tree::Entry& entry);
// Writes the name of a field of a map. Its value follows.
Call& reply_field(Call& c, std::string_view name);
// The error of XREAD and XREADGROUP if the numbers of keys and ids differ.
[[nodiscard]] std::string unbalanced_streams(const Call& c);

}  // namespace patronus::redis
