// Commands for sets.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/number_text.h"
#include "core/state/redis/collections.h"
#include "core/state/redis/scans.h"
#include "core/state/redis/stepped_writes.h"

namespace patronus::redis {
namespace {

Object open_set(Call& c, std::string_view key) { return c.open(key, ValueType::kSet); }

std::vector<Object> open_sets(Call& c, Words keys) {
  std::vector<Object> sets;
  for (const std::string_view key : keys) sets.push_back(open_set(c, key));
  return sets;
}

// Sorts a small set: numerically if all members are integers, otherwise by bytes.
std::vector<Named> sorted_if_few(Call& c, std::vector<Named> members) {
  if (members.size() > kSmallCollection) return members;
  c.spend(members.size() * limits::kRedisFindWork);
  const auto number = [](const Named& member) { return exact_number(member.name); };
  if (std::ranges::all_of(members, [&](const Named& member) { return number(member).has_value(); })) {
    std::ranges::sort(members, {}, number);
  } else {
    std::ranges::sort(members, {}, &Named::name);
  }
  return members;
}

std::vector<Named> members_in_order(Call& c, const Object& set) {
  return sorted_if_few(c, all_named(c, set));
}

void reply_members(Call& c, const std::vector<Named>& members) {
  c.out.set(members.size());
  for (const Named& member : members) c.text(member.name);
}

bool add_member(Call& c, Object& set, std::string_view member) {
  if (find_named(c, set, member)) return false;
  put_named(c, set, member, {});
  return true;
}

void change_members(Call& c) {
  Object set = open_set(c, c[1]);
  const auto change = c.name() == "sadd" ? add_member : erase_named;
  size_t changed = 0;
  for (const std::string_view member : c.from(2)) changed += change(c, set, member) ? 1U : 0U;
  if (changed > 0) c.save(set, c.name());
  c.number(changed);
}

void sismember(Call& c) {
  const Object set = open_set(c, c[1]);
  if (c.name() == "smismember") c.out.array(c.count() - 2);
  for (const std::string_view member : c.from(2)) c.number(find_named(c, set, member) ? 1 : 0);
}

void smembers(Call& c) {
  const Object set = open_set(c, c[1]);
  if (set.size() <= kSmallCollection) return reply_members(c, members_in_order(c, set));
  c.out.set(set.size());
  end_reply_with(c, set.elements.rows, {0, set.size()}, false,
                 [](Call& to, const Tree::Entry& row) { to.text(Collection::named(row).name); });
}

void smove(Call& c) {
  if (!c.find(c[1])) return c.number(0);
  Object from = open_set(c, c[1]);
  Object to = open_set(c, c[2]);
  const bool is_member = erase_named(c, from, c[3]);
  if (is_member && c[1] != c[2]) {
    c.save(from, "srem");
    if (add_member(c, to, c[3])) c.save(to, "sadd");
  }
  c.number(is_member ? 1 : 0);
}

void spop(Call& c) {
  if (c.count() > 3) fail(kSyntaxError);
  const size_t count = c.count() == 2 ? 1 : c.at_least(0, 2, kNotPositive);
  const Object before = open_set(c, c[1]);
  if (count < before.size()) c.expect_changes(count);
  const std::vector<Named> drawn = random_named(c, before, static_cast<int64_t>(count));
  Object set = before;
  if (drawn.size() == set.size()) set.elements = {};
  for (auto member = drawn.begin(); member != drawn.end() && !set.empty(); ++member)
    erase_named(c, set, member->name);
  if (!drawn.empty()) c.save(set, "spop");
  if (c.count() == 3) return reply_members(c, sorted_if_few(c, drawn));
  drawn.empty() ? c.out.null() : c.text(drawn.front().name);
}

void srandmember(Call& c) {
  if (c.count() > 3) fail(kSyntaxError);
  const int64_t count = c.count() == 2 ? 1 : read_random_count(c);
  const Object set = open_set(c, c[1]);
  const std::vector<Named> drawn = random_named(c, set, count);
  if (c.count() == 2) return drawn.empty() ? c.out.null() : c.text(drawn.front().name);
  c.out.array(drawn.size());
  for (const Named& member : drawn) c.text(member.name);
}

// At most `count_max` members of the first set that are in all other sets (`is_in_others`), or in none of
// them.
std::vector<Named> filtered(Call& c, const std::vector<Object>& sets, bool is_in_others, size_t count_max) {
  std::vector<Named> found;
  sets.front().elements.rows.for_each(0, SIZE_MAX, false, [&](const Tree::Entry& row) {
    c.spend(limits::kRedisVisitWork);
    const Named member = Collection::named(row);
    const auto fits = [&](const Object& other) {
      return find_named(c, other, member.name).has_value() == is_in_others;
    };
    if (std::all_of(sets.begin() + 1, sets.end(), fits)) found.push_back(member);
    return found.size() < count_max;
  });
  return found;
}

std::vector<Named> intersection(Call& c, std::vector<Object>& sets, size_t count_max = SIZE_MAX) {
  std::ranges::stable_sort(sets, {}, &Object::size);
  return filtered(c, sets, true, count_max);
}

std::vector<Named> set_union(Call& c, const std::vector<Object>& sets) {
  std::vector<Named> all;
  for (const Object& set : sets) {
    c.spend(set.size() * limits::kRedisFindWork, set.elements.rows.bytes());
    const std::vector<Named> members = all_named(c, set);
    all.insert(all.end(), members.begin(), members.end());
  }
  std::ranges::sort(all, {}, &Named::name);
  all.erase(std::ranges::unique(all, {}, &Named::name).begin(), all.end());
  return all;
}

// Returns false if the sets are small enough for one step.
bool store_sets_in_steps(Call& c, std::vector<Object> sets) {
  const bool is_union = c.name() == "sunionstore";
  const bool is_in_others = c.name() == "sinterstore";
  if (is_in_others) std::ranges::stable_sort(sets, {}, &Object::size);
  std::vector<SourceRange> sources;
  sources.reserve(sets.size());
  // Each member of the first set is looked up in the others.
  for (const Object& set : sets) sources.push_back({(is_union ? set : sets.front()).elements.rows});
  if (!needs_steps(c, sources)) return false;
  if (!is_union) sources.resize(1);
  sets.erase(sets.begin(), is_union ? sets.end() : sets.begin() + 1);
  const auto add = [others = std::move(sets), is_in_others](Call& step, Object& result, size_t,
                                                            const Tree::Entry& row) {
    const std::string_view member = Collection::named(row).name;
    const auto fits = [&](const Object& other) {
      return find_named(step, other, member).has_value() == is_in_others;
    };
    if (std::ranges::all_of(others, fits)) put_named(step, result, member, {});
  };
  store_in_steps(c, ValueType::kSet, std::move(sources), add);
  return true;
}

void combine_sets(Call& c) {
  const bool stores = c.name().ends_with("store");
  std::vector<Object> sets = open_sets(c, c.from(stores ? 2 : 1));
  if (stores && c.context.step_work > 0 && store_sets_in_steps(c, sets)) return;
  std::vector<Named> members = c.name().starts_with("sinter")  ? intersection(c, sets)
                               : c.name().starts_with("sdiff") ? filtered(c, sets, false, SIZE_MAX)
                                                               : set_union(c, sets);
  if (!stores) return reply_members(c, sorted_if_few(c, std::move(members)));
  c.expect_changes(members.size());
  Object result{c[1], ValueType::kSet};
  for (const Named& member : members) put_named(c, result, member.name, {});
  c.replace(result, c.name());
}

void sintercard(Call& c) {
  const size_t keys = c.at_least(1, 1, "ERR numkeys should be greater than 0");
  if (keys > c.count() - 2) fail("ERR Number of keys can't be greater than number of args");
  const size_t limit = read_count_limit(c, 2 + keys);
  std::vector<Object> sets = open_sets(c, c.from(2).first(keys));
  c.number(intersection(c, sets, limit).size());
}

void sscan(Call& c) { scan_collection(c, ValueType::kSet, members_in_order, nullptr); }

constexpr CommandInfo kSetCommands[] = {
    {"sadd", change_members, -3, kAdds, kOneKey, "Adds members", kSince2},
    {"scard", [](Call& c) { c.number(open_set(c, c[1]).size()); }, 2, kReads, kOneKey, "Counts the members",
     kSince2},
    {"sdiff", combine_sets, -2, kReads, kAllKeys, "Returns the members that only the first set has", kSince2},
    {"sdiffstore", combine_sets, -3, kAdds, kAllKeys, "Stores the members that only the first set has",
     kSince2},
    {"sinter", combine_sets, -2, kReads, kAllKeys, "Returns the members that all sets have", kSince2},
    {"sintercard", sintercard, -3, kReads, kNoKeys, "Counts the members that all sets have", kSince2,
     "limit"},
    {"sinterstore", combine_sets, -3, kAdds, kAllKeys, "Stores the members that all sets have", kSince2},
    {"sismember", sismember, 3, kReads, kOneKey, "Tells whether the set has a member", kSince2},
    {"smembers", smembers, 2, kReads, kOneKey, "Returns all members", kSince2},
    {"smismember", sismember, -3, kReads, kOneKey, "Tells which of these members the set has", kSince2},
    {"smove", smove, 4, kWrites, kTwoKeys, "Moves a member to another set", kSince2},
    {"spop", spop, -2, kWrites, kOneKey, "Removes and returns any members", kSince2},
    {"srandmember", srandmember, -2, kReads, kOneKey, "Returns any members", kSince2},
    {"srem", change_members, -3, kWrites, kOneKey, "Removes members", kSince2},
    {"sscan", sscan, -3, kReads, kOneKey, "Lists members, some at a time", kSince2, "match count"},
    {"sunion", combine_sets, -2, kReads, kAllKeys, "Returns the members of all sets", kSince2},
    {"sunionstore", combine_sets, -3, kAdds, kAllKeys, "Stores the members of all sets", kSince2},
};

}  // namespace

std::span<const CommandInfo> set_commands() { return kSetCommands; }

}  // namespace patronus::redis
