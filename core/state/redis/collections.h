// What the commands for several types of collections share.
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
// Up to this size, Redis keeps a hash in the order of arrival and a set of numbers in their order. Programs
// have come to rely on it.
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
// Removes the elements of these ranks, in the order of a list, stream or sorted set, or all others. It takes
// time for the smaller part.
void remove_ranks(Call& c, Object& object, Ranks ranks, bool removes_others = false);

// As SRANDMEMBER draws them: different ones, or with a negative count perhaps the same several times.
[[nodiscard]] std::vector<Named> random_named(Call& c, const Object& object, int64_t count);
// A number that can be negated.
[[nodiscard]] int64_t read_signed_count(const Call& c, size_t at);
// The count of such a command, which is the third word. `with_payloads`: the last word may be this option.
[[nodiscard]] int64_t read_random_count(const Call& c, std::string_view with_payloads = {});

// The commands that pop from the first of several keys, from their number of keys on.
struct MultiPop {
  Words keys;
  bool is_first_end = false;
  size_t count = 1;
};
[[nodiscard]] MultiPop read_multi_pop(const Call& c, size_t at, std::string_view first_end,
                                      std::string_view last_end);
// How many elements such a command pops: for a waiter, one, or as many as a single row could hold.
[[nodiscard]] size_t count_to_pop(Call& c, const Object& object, const MultiPop& pop);
// In milliseconds; 0: for ever.
[[nodiscard]] int64_t read_timeout(const Call& c, size_t at);
// For SINTERCARD and ZINTERCARD: the options from this word on. SIZE_MAX if there is no limit.
[[nodiscard]] size_t read_count_limit(const Call& c, size_t at);

// These fail if there is no such result.
[[nodiscard]] int64_t checked_sum(int64_t a, int64_t b);
[[nodiscard]] std::string decimal_sum(Call& c, std::string_view stored, std::string_view step,
                                      std::string_view not_a_number);

}  // namespace patronus::redis
