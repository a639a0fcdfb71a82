// Helpers that the commands for several collection types share. "Named" elements are hash fields and set
// members, which are found by name. A rank is an element's position in its tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/redis/call.h"

namespace patronus::redis {

using Named = Collection::Named;
// Up to this size, Redis returns hash fields in insertion order, and a set of integers in numeric order.
// Programs rely on that.
inline constexpr size_t kSmallCollection = 512;

// These count their work. Views are valid as long as an unchanged copy of the collection.
[[nodiscard]] std::vector<Tree::Entry> entries_of(Call& c, const Tree& tree, Ranks ranks,
                                                  bool backwards = false);
// Ends the command's reply with these entries. That may take several steps (Call::rest).
using EntryWriter = std::function<void(Call& c, const Tree::Entry& entry)>;
void end_reply_with(Call& c, const Tree& tree, Ranks ranks, bool backwards, const EntryWriter& write);
[[nodiscard]] std::vector<Named> all_named(Call& c, const Object& object);
[[nodiscard]] Tree::Value find_named(Call& c, const Object& object, std::string_view name);
void put_named(Call& c, Object& object, std::string_view name, std::string_view payload);
bool erase_named(Call& c, Object& object, std::string_view name);
// For lists and streams.
void put_row(Call& c, Object& object, std::string_view name, std::string_view value);
// Removes the elements in `ranks` from a list, stream or sorted set. With `removes_others`, it keeps only
// those. The time depends on the smaller of the removed and the kept part.
void remove_ranks(Call& c, Object& object, Ranks ranks, bool removes_others = false);

// Draws random elements like SRANDMEMBER: distinct ones for a positive count, and possibly repeated ones for
// a negative count.
[[nodiscard]] std::vector<Named> random_named(Call& c, const Object& object, int64_t count);
// Parses argument `at` as an integer other than INT64_MIN, so that it can be negated.
[[nodiscard]] int64_t read_signed_count(const Call& c, size_t at);
// Parses the count of SRANDMEMBER, HRANDFIELD or ZRANDMEMBER. `with_payloads` is the option that may follow
// it, such as "withvalues".
[[nodiscard]] int64_t read_random_count(const Call& c, std::string_view with_payloads = {});

// The arguments of a command that pops from the first non-empty key, such as LMPOP or BZPOPMIN.
// `is_first_end` means LEFT or MIN.
struct MultiPop {
  Words keys;
  bool is_first_end = false;
  size_t count = 1;
};
[[nodiscard]] MultiPop read_multi_pop(const Call& c, size_t at, std::string_view first_end,
                                      std::string_view last_end);
// The number of elements to pop. A blocking client gets at least one, but no more than fit into a single row.
[[nodiscard]] size_t count_to_pop(Call& c, const Object& object, const MultiPop& pop);
// Parses a timeout in seconds, and returns milliseconds; 0: no timeout.
[[nodiscard]] int64_t read_timeout(const Call& c, size_t at);
// Parses the LIMIT option of SINTERCARD and ZINTERCARD, from argument `at` on. SIZE_MAX if there is no limit.
[[nodiscard]] size_t read_count_limit(const Call& c, size_t at);

// These fail the command if an operand is invalid or the sum overflows.
[[nodiscard]] int64_t checked_sum(int64_t a, int64_t b);
[[nodiscard]] std::string decimal_sum(Call& c, std::string_view stored, std::string_view step,
                                      std::string_view not_a_number);

}  // namespace patronus::redis
