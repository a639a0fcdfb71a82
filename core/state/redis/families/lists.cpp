// Commands for lists.
#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "core/state/redis/collections.h"
#include "core/state/redis/stepped_writes.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

Object open_list(Call& c, std::string_view key) { return c.open(key, ValueType::kList); }

bool is_left(const Call& c, size_t at) {
  if (!c.is(at, "left") && !c.is(at, "right")) fail(kSyntaxError);
  return c.is(at, "left");
}

void push_element(Call& c, Object& list, bool at_left, std::string_view element) {
  const std::string_view end = list.empty() ? "" : list.elements.rows.at(at_left ? 0 : list.size() - 1).key;
  put_row(c, list, at_left ? position_before(end) : position_after(end), element);
}

// Pops at most `count` elements and saves the list. The returned views point into `before`.
std::vector<Tree::Entry> pop_elements(Call& c, const Object& before, bool at_left, size_t count) {
  count = std::min(count, before.size());
  const Ranks ranks = at_left ? Ranks{0, count} : Ranks{before.size() - count, before.size()};
  Object list = before;
  remove_ranks(c, list, ranks);
  if (count > 0) c.save(list, at_left ? "lpop" : "rpop");
  return entries_of(c, before.elements.rows, ranks, !at_left);
}

void reply_elements(Call& c, const std::vector<Tree::Entry>& entries) {
  c.out.array(entries.size());
  for (const Tree::Entry& entry : entries) c.text(entry.value);
}

// nullopt if the list has no such index.
std::optional<Tree::Entry> entry_at(const Object& list, int64_t index) {
  if (index < 0) index += std::ssize(list);
  if (index < 0 || index >= std::ssize(list)) return std::nullopt;
  return list.elements.rows.at(static_cast<size_t>(index));
}

void push(Call& c) {
  Object list = open_list(c, c[1]);
  if (c.name().ends_with('x') && !list.exists) return c.number(0);
  for (const std::string_view element : c.from(2)) push_element(c, list, c.name().starts_with('l'), element);
  c.save(list, c.name().substr(0, 5));
  c.number(list.size());
}

void pop(Call& c) {
  if (c.count() > 3) fail(wrong_word_count(c.name()));
  const bool has_count = c.count() == 3;
  const size_t count = has_count ? c.at_least(0, 2, kNotPositive) : 1;
  const Object list = open_list(c, c[1]);
  if (list.empty()) return has_count ? c.out.null_array() : c.out.null();
  const std::vector<Tree::Entry> popped = pop_elements(c, list, c.name() == "lpop", count);
  has_count ? reply_elements(c, popped) : c.text(popped.front().value);
}

// Pops from the first of the keys that has something for this client, or waits.
void pop_from_first(Call& c, const MultiPop& request, bool replies_array, std::optional<int64_t> timeout_ms) {
  for (const std::string_view key : request.keys) {
    const Object list = c.open_to_pop(key, ValueType::kList);
    if (!c.has_turn(list)) continue;
    const std::vector<Tree::Entry> popped =
        pop_elements(c, list, request.is_first_end, count_to_pop(c, list, request));
    c.out.array(2);
    c.text(key);
    replies_array ? reply_elements(c, popped) : c.text(popped.front().value);
    if (!c.context.waiter) return;
    std::vector<std::string_view> back{request.is_first_end ? "lpush" : "rpush", key};
    for (auto entry = popped.rbegin(); entry != popped.rend(); ++entry) back.push_back(entry->value);
    return pack(c.give_back, back);
  }
  timeout_ms ? c.wait_for(request.keys, *timeout_ms) : c.out.null_array();
}

void blocking_pop(Call& c) {
  pop_from_first(c, {c.from(1).first(c.count() - 2), c.name() == "blpop"}, false,
                 read_timeout(c, c.count() - 1));
}

void lmpop(Call& c) { pop_from_first(c, read_multi_pop(c, 1, "left", "right"), true, std::nullopt); }

void blmpop(Call& c) {
  const MultiPop request = read_multi_pop(c, 2, "left", "right");
  pop_from_first(c, request, true, read_timeout(c, 1));
}

void lmove(Call& c) {
  const bool has_ends = c.name().ends_with("move");
  const bool from_left = has_ends && is_left(c, 3);
  const bool to_left = !has_ends || is_left(c, 4);
  const bool blocks = c.name().starts_with('b');
  const int64_t timeout_ms = blocks ? read_timeout(c, c.count() - 1) : 0;
  const Object before = c.open_to_pop(c[1], ValueType::kList);
  if (!c.has_turn(before))
    return blocks && c.context.may_wait ? c.wait_for(c.from(1).first(1), timeout_ms) : c.out.null();
  const Tree::Entry moved = before.elements.rows.at(from_left ? 0 : before.size() - 1);
  Object from = before;
  Object to = open_list(c, c[2]);
  c.spend(limits::kRedisChangeWork);
  (c[1] == c[2] ? to : from).elements.rows.erase(moved.key);
  push_element(c, to, to_left, moved.value);
  c.save(to, to_left ? "lpush" : "rpush");
  const std::string_view event = from_left ? "lpop" : "rpop";
  c[1] == c[2] ? c.notify('l', event, c[1]) : c.save(from, event);
  c.text(moved.value);
}

void lindex(Call& c) {
  const Object list = open_list(c, c[1]);
  const std::optional<Tree::Entry> entry = list.exists ? entry_at(list, c.integer(2)) : std::nullopt;
  entry ? c.text(entry->value) : c.out.null();
}

void lset(Call& c) {
  Object list = open_list(c, c[1]);
  if (!list.exists) fail(kNoSuchKey);
  const std::optional<Tree::Entry> entry = entry_at(list, c.integer(2));
  if (!entry) fail("ERR index out of range");
  put_row(c, list, std::string(entry->key), c[3]);
  c.save(list, "lset");
  c.out.ok();
}

void lrange(Call& c) {
  const int64_t first = c.integer(2);
  const int64_t last = c.integer(3);
  const Object list = open_list(c, c[1]);
  const Ranks ranks = Ranks::between(first, last, list.size());
  c.out.array(ranks.size());
  end_reply_with(c, list.elements.rows, ranks, false,
                 [](Call& to, const Tree::Entry& entry) { to.text(entry.value); });
}

void ltrim(Call& c) {
  const int64_t first = c.integer(2);
  const int64_t last = c.integer(3);
  Object list = open_list(c, c[1]);
  const Ranks kept = Ranks::between(first, last, list.size());
  if (kept.size() < list.size()) {
    return remove_ranks_and_finish(c, list, kept, true, [](Call& call, Object& trimmed) {
      call.save(trimmed, "ltrim");
      call.out.ok();
    });
  }
  if (list.exists) c.notify('l', "ltrim", c[1]);
  c.out.ok();
}

// The ranks of at most `count_max` elements that equal `element`. It compares at most `looked_max` elements.
std::vector<size_t> ranks_of(Call& c, const Object& list, std::string_view element, bool backwards,
                             size_t count_max, size_t looked_max = SIZE_MAX) {
  std::vector<size_t> found;
  size_t looked = 0;
  list.elements.rows.for_each(0, list.size(), backwards, [&](const Tree::Entry& entry) {
    c.spend(1, entry.value.size() == element.size() ? element.size() / 8 : 0);
    if (entry.value == element) found.push_back(backwards ? list.size() - 1 - looked : looked);
    return ++looked < looked_max && found.size() < count_max;
  });
  return found;
}

void linsert(Call& c) {
  if (!c.is(2, "before") && !c.is(2, "after")) fail(kSyntaxError);
  Object list = open_list(c, c[1]);
  if (!list.exists) return c.number(0);
  const std::vector<size_t> pivot = ranks_of(c, list, c[3], false, 1);
  if (pivot.empty()) return c.out.number(-1);
  const size_t rank = pivot.front() + (c.is(2, "after") ? 1 : 0);
  const Tree rows = list.elements.rows;
  if (rank == 0 || rank == list.size()) {
    push_element(c, list, rank == 0, c[4]);
  } else if (const std::string position = position_between(rows.at(rank - 1).key, rows.at(rank).key);
             position.size() <= kElementNameBytesMax) {
    put_row(c, list, position, c[4]);
  } else {
    // Thousands of elements were inserted at one place, so all get new positions.
    list.elements = {};
    list.head.id = 0;
    for (const Tree::Entry& entry : entries_of(c, rows, {0, rows.size()})) {
      if (list.size() == rank) push_element(c, list, false, c[4]);
      push_element(c, list, false, entry.value);
    }
  }
  c.save(list, "linsert");
  c.number(list.size());
}

size_t magnitude(int64_t number) {
  return number < 0 ? 0 - static_cast<size_t>(number) : static_cast<size_t>(number);
}

void lrem(Call& c) {
  const int64_t count = c.is_redis_74() ? read_signed_count(c, 2) : c.integer(2);
  Object list = open_list(c, c[1]);
  const Tree rows = list.elements.rows;
  const std::vector<size_t> found =
      ranks_of(c, list, c[3], count < 0, count == 0 ? SIZE_MAX : magnitude(count));
  c.spend(found.size() * limits::kRedisChangeWork, found.size() * c[3].size());
  for (const size_t rank : found) list.elements.rows.erase(rows.at(rank).key);
  if (!found.empty()) c.save(list, "lrem");
  c.number(found.size());
}

void lpos(Call& c) {
  int64_t rank = 1;
  std::optional<size_t> count;
  size_t looked_max = 0;
  for (size_t i = 3; i < c.count(); i += 2) {
    if (i + 1 == c.count()) fail(kSyntaxError);
    if (c.is(i, "rank")) {
      rank = c.is_redis_74() ? read_signed_count(c, i + 1) : c.integer(i + 1);
      if (rank == 0) {
        fail(
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use "
            "negative to start from the end of the list");
      }
    } else if (c.is(i, "count")) {
      count = c.at_least(0, i + 1, "ERR COUNT can't be negative");
    } else if (c.is(i, "maxlen")) {
      looked_max = c.at_least(0, i + 1, "ERR MAXLEN can't be negative");
    } else {
      fail(kSyntaxError);
    }
  }
  const Object list = open_list(c, c[1]);
  const size_t skipped = magnitude(rank) - 1;
  std::vector<size_t> found =
      ranks_of(c, list, c[2], rank < 0, count == 0U ? SIZE_MAX : skipped + count.value_or(1),
               looked_max == 0 ? SIZE_MAX : looked_max);
  found.erase(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(std::min(skipped, found.size())));
  if (count) c.out.array(found.size());
  if (!count && found.empty()) c.out.null();
  for (const size_t at : found) c.number(at);
}

constexpr uint8_t kBlockingPop = kWrites | kBlocks;
constexpr CommandInfo kListCommands[] = {
    {"blmove", lmove, 6, kBlockingPop, kTwoKeys, "Moves an element to another list, or waits for one",
     kSince2, "left right"},
    {"blmpop", blmpop, -5, kBlockingPop, kNoKeys, "Pops from the first list that has elements, or waits",
     kSince2, "left right count"},
    {"blpop", blocking_pop, -3, kBlockingPop, kKeysThenTimeout, "Pops the first element, or waits for one",
     kSince2},
    {"brpop", blocking_pop, -3, kBlockingPop, kKeysThenTimeout, "Pops the last element, or waits for one",
     kSince2},
    {"brpoplpush", lmove, 4, kBlockingPop, kTwoKeys,
     "Moves the last element to another list, or waits for one", kSince2},
    {"lindex", lindex, 3, kReads, kOneKey, "Returns an element by its index", kSince2},
    {"linsert", linsert, 5, kAdds, kOneKey, "Inserts an element beside another one", kSince2, "before after"},
    {"llen", [](Call& c) { c.number(open_list(c, c[1]).size()); }, 2, kReads, kOneKey, "Counts the elements",
     kSince2},
    {"lmove", lmove, 5, kWrites, kTwoKeys, "Moves an element to another list", kSince2, "left right"},
    {"lmpop", lmpop, -4, kWrites, kNoKeys, "Pops from the first list that has elements", kSince2,
     "left right count"},
    {"lpop", pop, -2, kWrites, kOneKey, "Removes and returns the first elements", kSince2},
    {"lpos", lpos, -3, kReads, kOneKey, "Returns the indexes of equal elements", kSince2,
     "rank count maxlen"},
    {"lpush", push, -3, kAdds, kOneKey, "Adds elements at the beginning", kSince2},
    {"lpushx", push, -3, kAdds, kOneKey, "Adds elements at the beginning of a list that exists", kSince2},
    {"lrange", lrange, 4, kReads, kOneKey, "Returns a range of elements", kSince2},
    {"lrem", lrem, 4, kWrites, kOneKey, "Removes equal elements", kSince2},
    {"lset", lset, 4, kAdds, kOneKey, "Replaces an element", kSince2},
    {"ltrim", ltrim, 4, kWrites, kOneKey, "Keeps only a range of elements", kSince2},
    {"rpop", pop, -2, kWrites, kOneKey, "Removes and returns the last elements", kSince2},
    {"rpoplpush", lmove, 3, kWrites, kTwoKeys, "Moves the last element to another list", kSince2},
    {"rpush", push, -3, kAdds, kOneKey, "Adds elements at the end", kSince2},
    {"rpushx", push, -3, kAdds, kOneKey, "Adds elements at the end of a list that exists", kSince2},
};

}  // namespace

std::span<const CommandInfo> list_commands() { return kListCommands; }

}  // namespace patronus::redis
