#include "core/state/redis/collections.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

#include "core/base/work.h"

namespace patronus::redis {
namespace {

constexpr int64_t kLargestCount = std::numeric_limits<int64_t>::max();

// `bytes_max` is the limit from protocol::kLargeElements on.
void check_element(const Call& c, size_t bytes, size_t bytes_max) {
  if (c.context.version < protocol::kLargeElements) bytes_max = limits::kWideValueBytesMax;
  if (bytes > bytes_max) fail_too_large(std::min(bytes_max, limits::kRedisValueBytesMax));
}

// True if copying the kept elements to a new collection is more work than removing the others. `keeps_ranks`:
// the elements in `ranks` are kept, otherwise those outside.
bool costs_more_to_keep(const Tree& all, Ranks ranks, bool keeps_ranks) {
  Work kept = 0;
  const auto add = [&](const Tree::Entry& entry) {
    kept += limits::kRedisChangeWork + work_of_bytes(entry.key.size() + entry.value.size());
    return true;
  };
  if (keeps_ranks) all.for_each(ranks.first, ranks.end, false, add);
  if (!keeps_ranks) all.for_each(0, ranks.first, false, add);
  if (!keeps_ranks) all.for_each(ranks.first + ranks.size(), all.size(), false, add);
  return 2 * kept > all.size() * limits::kRedisChangeWork + work_of_bytes(all.bytes());
}

// Estimates the work of replying with these elements, from their mean size. If the whole collection exceeds
// the work limit, it adds up the real sizes, so that the limit holds.
Work work_to_list(const Call& c, const Tree& tree, Ranks ranks) {
  const Work visits = ranks.size() * limits::kRedisVisitWork;
  if (visits > c.context.work_max || work_of_bytes(tree.bytes()) <= c.context.work_max)
    return visits + work_of_bytes(tree.bytes() / tree.size() * ranks.size());
  size_t bytes = 0;
  tree.for_each(ranks.first, ranks.end, false, [&](const Tree::Entry& entry) {
    bytes += entry.key.size() + entry.value.size();
    return true;
  });
  c.keys.state().meter().add(ranks.size());
  return visits + work_of_bytes(bytes);
}

}  // namespace

std::vector<Tree::Entry> entries_of(Call& c, const Tree& tree, Ranks ranks, bool backwards) {
  ranks.end = std::min(ranks.end, tree.size());
  c.spend(ranks.size());
  std::vector<Tree::Entry> entries;
  entries.reserve(ranks.size());
  tree.for_each(ranks.first, ranks.end, backwards, [&](const Tree::Entry& entry) {
    entries.push_back(entry);
    return true;
  });
  return entries;
}

void end_reply_with(Call& c, const Tree& tree, Ranks ranks, bool backwards, const EntryWriter& write) {
  ranks.end = std::min(ranks.end, tree.size());
  if (ranks.size() == 0) return;
  if (c.context.step_work == 0 || !c.replies_in_steps(work_to_list(c, tree, ranks))) {
    c.spend(ranks.size());
    return tree.for_each(ranks.first, ranks.end, backwards, [&](const Tree::Entry& entry) {
      write(c, entry);
      return true;
    });
  }
  c.rest = [tree, ranks, backwards, write](Call& step) mutable {
    tree.for_each(ranks.first, ranks.end, backwards, [&](const Tree::Entry& entry) {
      step.spend(1);
      write(step, entry);
      backwards ? --ranks.end : ++ranks.first;
      return step.work() < step.context.step_work;
    });
    return ranks.size() == 0;
  };
}

std::vector<Named> all_named(Call& c, const Object& object) {
  c.spend(object.elements.size());
  std::vector<Named> all;
  all.reserve(object.size());
  object.elements.rows.for_each(0, object.elements.size(), false, [&](const Tree::Entry& row) {
    if (const Named element = Collection::named(row); !object.has_ended(element.payload))
      all.push_back(element);
    return true;
  });
  return all;
}

Tree::Value find_named(Call& c, const Object& object, std::string_view name) {
  c.spend(limits::kRedisFindWork, name.size());
  const Tree::Value payload = object.elements.find(name);
  return payload && object.has_ended(*payload) ? std::nullopt : payload;
}

void put_named(Call& c, Object& object, std::string_view name, std::string_view payload) {
  check_element(c, name.size() + payload.size() - std::min(payload.size(), 2 * kScoreBytes),
                kNamedElementBytesMax);
  check_element(c, name.size(), limits::kRedisValueBytesMax);
  c.spend(limits::kRedisChangeWork, name.size() + payload.size());
  if (!object.elements.put(name, payload)) fail("ERR another long name in this key has the same hash");
}

bool erase_named(Call& c, Object& object, std::string_view name) {
  const Tree::Value payload = find_named(c, object, name);
  if (!payload) return false;
  c.spend(limits::kRedisChangeWork, payload->size());
  // The name may be a view of what is erased.
  const std::string both = Collection::score_key(object.type == ValueType::kSortedSet ? *payload : "", name);
  object.elements.erase(std::string_view(both).substr(both.size() - name.size()));
  if (object.type == ValueType::kSortedSet) object.elements.by_score.erase(both);
  return true;
}

void put_row(Call& c, Object& object, std::string_view name, std::string_view value) {
  check_element(c, value.size(),
                object.type == ValueType::kList ? limits::kRedisValueBytesMax : kNamedElementBytesMax);
  c.spend(limits::kRedisChangeWork, value.size());
  object.elements.rows.put(name, value);
}

void remove_ranks(Call& c, Object& object, Ranks ranks, bool removes_others) {
  const bool is_sorted_set = object.type == ValueType::kSortedSet;
  const Tree all = object.ranked();
  const size_t removed = removes_others ? all.size() - ranks.size() : ranks.size();
  // What is kept becomes a new collection, and later entries remove the old one.
  bool is_rebuilt = removed > all.size() - removed;
  c.expect_changes(is_rebuilt ? all.size() - removed : removed);
  if (is_rebuilt && c.context.version >= protocol::kLargeElements)
    is_rebuilt = !costs_more_to_keep(all, ranks, removes_others);
  if (is_rebuilt) {
    object.elements = {};
    object.head.id = 0;
  }
  const auto change = [&](const Tree::Entry& entry) {
    if (is_sorted_set && is_rebuilt) {
      put_named(c, object, entry.key.substr(kScoreBytes), entry.key.substr(0, kScoreBytes));
      object.elements.by_score.put(entry.key, {});
    } else if (is_sorted_set) {
      erase_named(c, object, entry.key.substr(kScoreBytes));
    } else if (is_rebuilt) {
      put_row(c, object, entry.key, entry.value);
    } else {
      c.spend(limits::kRedisChangeWork, entry.value.size());
      object.elements.rows.erase(entry.key);
    }
    return true;
  };
  if (is_rebuilt == removes_others) return all.for_each(ranks.first, ranks.end, false, change);
  all.for_each(0, ranks.first, false, change);
  all.for_each(ranks.first + ranks.size(), all.size(), false, change);
}

std::vector<Named> random_named(Call& c, const Object& object, int64_t count) {
  const auto draws = static_cast<size_t>(std::abs(count));
  if (object.empty() || (count > 0 && draws >= object.size())) return all_named(c, object);
  c.spend(std::min<uint64_t>(draws, limits::kRedisWorkMax) * limits::kRedisFindWork);
  // Ranks in the tree include the fields that have expired.
  const std::vector<Named> alive = object.ended_ms == 0 ? std::vector<Named>() : all_named(c, object);
  std::vector<Named> drawn;
  std::set<size_t> taken;
  for (size_t i = 0; i < draws; ++i) {
    // Floyd's sampling algorithm, which needs exactly one random number for each element.
    const size_t bound = count < 0 ? object.size() : object.size() - draws + i + 1;
    size_t rank = c.random_below(bound);
    if (count > 0 && !taken.insert(rank).second) taken.insert(rank = bound - 1);
    drawn.push_back(alive.empty() ? Collection::named(object.elements.rows.at(rank)) : alive[rank]);
  }
  return drawn;
}

int64_t read_signed_count(const Call& c, size_t at) {
  const int64_t count = c.integer(at);
  if (count < -kLargestCount) {
    fail("ERR value is out of range, value must between " + std::to_string(-kLargestCount) + " and " +
         std::to_string(kLargestCount));
  }
  return count;
}

int64_t read_random_count(const Call& c, std::string_view with_payloads) {
  const int64_t count = read_signed_count(c, 2);
  if (c.count() > 4 || (c.count() == 4 && !c.is(3, with_payloads))) fail(kSyntaxError);
  if (c.count() == 4 && std::abs(count) > kLargestCount / 2) fail("ERR value is out of range");
  return count;
}

MultiPop read_multi_pop(const Call& c, size_t at, std::string_view first_end, std::string_view last_end) {
  const size_t keys = c.at_least(1, at, "ERR numkeys should be greater than 0");
  if (keys >= c.count() - at - 1) fail(kSyntaxError);
  const size_t end_at = at + 1 + keys;
  MultiPop pop{c.from(at + 1).first(keys), c.is(end_at, first_end)};
  if (!pop.is_first_end && !c.is(end_at, last_end)) fail(kSyntaxError);
  const bool has_count = c.is(end_at + 1, "count") && end_at + 2 < c.count();
  if (has_count) pop.count = c.at_least(1, end_at + 2, "ERR count should be greater than 0");
  if (c.count() != end_at + (has_count ? 3 : 1)) fail(kSyntaxError);
  return pop;
}

size_t count_to_pop(Call& c, const Object& object, const MultiPop& pop) {
  if (!c.context.waiter || pop.count == 1) return pop.count;
  const Tree& tree = object.ranked();
  size_t count = 0;
  size_t bytes = 0;
  tree.for_each(0, tree.size(), !pop.is_first_end, [&](const Tree::Entry& entry) {
    c.spend(1);
    bytes += entry.key.size() + entry.value.size() + kElementOverheadBytes;
    if (count > 0 && bytes > limits::kWideValueBytesMax) return false;
    return ++count < pop.count;
  });
  return count;
}

int64_t read_timeout(const Call& c, size_t at) {
  const double ms = std::ceil(c.real(at, "ERR timeout is not a float or out of range") * 1'000);
  if (ms < 0) fail("ERR timeout is negative");
  if (ms >= static_cast<double>(kLargestCount)) fail("ERR timeout is out of range");
  return static_cast<int64_t>(ms);
}

size_t read_count_limit(const Call& c, size_t at) {
  size_t limit = 0;
  for (; at < c.count(); at += 2) {
    if (!c.is(at, "limit") || at + 1 == c.count()) fail(kSyntaxError);
    limit = c.at_least(0, at + 1, "ERR LIMIT can't be negative");
  }
  return limit == 0 ? SIZE_MAX : limit;
}

int64_t checked_sum(int64_t a, int64_t b) {
  int64_t sum = 0;
  if (__builtin_add_overflow(a, b, &sum)) fail("ERR increment or decrement would overflow");
  return sum;
}

std::string decimal_sum(Call& c, std::string_view stored, std::string_view step,
                        std::string_view not_a_number) {
  const auto read = [&](std::string_view text, std::string_view error) {
    std::optional<Decimal> number = Decimal::of(text);
    // A longer text is no name of infinity, and may have megabytes.
    const bool is_short = text.size() <= std::string_view("-0xinfinity").size();
    if (!number && is_short && std::isinf(real_number(text).value_or(0)))
      fail("ERR increment would produce NaN or Infinity");
    if (!number) fail(error);
    return std::move(*number);
  };
  const Decimal before = read(stored, not_a_number);
  std::string sum = (before + read(step, kNoFloat)).text();
  c.spend(limits::kRedisChangeWork + sum.size());
  return sum;
}

}  // namespace patronus::redis
