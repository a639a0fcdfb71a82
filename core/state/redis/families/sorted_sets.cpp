// Commands for single members of sorted sets, and pops.
#include "core/state/redis/families/sorted_sets.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>

#include "core/state/redis/scans.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

struct AddOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;
  size_t pairs_at = 2;
};

AddOptions read_add_options(const Call& c) {
  AddOptions options{.incr = c.name() == "zincrby"};
  for (;; ++options.pairs_at) {
    const auto flag = [&](std::string_view word, bool& value) {
      return c.is(options.pairs_at, word) && (value = true);
    };
    if (!flag("nx", options.nx) && !flag("xx", options.xx) && !flag("gt", options.gt) &&
        !flag("lt", options.lt) && !flag("ch", options.ch) && !flag("incr", options.incr))
      break;
  }
  const size_t arg_count = c.count() - options.pairs_at;
  if (arg_count == 0 || arg_count % 2 == 1) fail(kSyntaxError);
  if (options.nx && options.xx) fail("ERR XX and NX options at the same time are not compatible");
  if ((options.nx && (options.gt || options.lt)) || (options.gt && options.lt))
    fail("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (options.incr && arg_count > 2) fail("ERR INCR option supports a single increment-element pair");
  return options;
}

void zadd(Call& c) {
  const AddOptions options = read_add_options(c);
  std::vector<double> scores;
  for (size_t i = options.pairs_at; i < c.count(); i += 2) scores.push_back(c.real(i));
  Object set = open_sorted(c, c[1]);
  size_t added = 0;
  size_t changed = 0;
  std::optional<double> last;
  for (size_t i = 0; i < scores.size(); ++i) {
    const std::string_view member = c[options.pairs_at + 2 * i + 1];
    const Tree::Value payload = find_named(c, set, member);
    if (payload ? options.nx : options.xx) continue;
    const double old = payload ? score_in(*payload) : 0;
    const double score = options.incr ? old + scores[i] : scores[i];
    if (std::isnan(score)) fail("ERR resulting score is not a number (NaN)");
    if (payload && ((options.gt && score <= old) || (options.lt && score >= old))) continue;
    last = score;
    if (payload && score == old) continue;
    if (payload) set.elements.by_score.erase(Collection::score_key(*payload, member));
    add_scored(c, set, member, score);
    ++(payload ? changed : added);
  }
  if (added + changed > 0) c.save(set, options.incr ? "zincr" : "zadd");
  if (!options.incr) return c.number(added + (options.ch ? changed : 0));
  last ? c.out.real(*last) : c.out.null();
}

void zrem(Call& c) {
  Object set = open_sorted(c, c[1]);
  size_t removed = 0;
  for (const std::string_view member : c.from(2)) removed += erase_named(c, set, member) ? 1U : 0U;
  if (removed > 0) c.save(set, "zrem");
  c.number(removed);
}

void zscore(Call& c) {
  const Object set = open_sorted(c, c[1]);
  if (c.name() == "zmscore") c.out.array(c.count() - 2);
  for (const std::string_view member : c.from(2)) {
    const Tree::Value payload = find_named(c, set, member);
    payload ? c.out.real(score_in(*payload)) : c.out.null();
  }
}

void zrank(Call& c) {
  if (c.count() > (c.is_redis_74() ? 4U : 3U)) fail(wrong_word_count(c.name()));
  const bool with_score = c.count() == 4;
  if (with_score && !c.is(3, "withscore")) fail(kSyntaxError);
  const Object set = open_sorted(c, c[1]);
  const Tree::Value payload = find_named(c, set, c[2]);
  if (!payload) return with_score ? c.out.null_array() : c.out.null();
  if (with_score) c.out.array(2);
  const size_t rank = set.elements.by_score.rank(Collection::score_key(*payload, c[2]));
  c.number(c.name() == "zrank" ? rank : set.size() - 1 - rank);
  if (with_score) c.out.real(score_in(*payload));
}

void zrandmember(Call& c) {
  const int64_t count = c.count() == 2 ? 1 : read_random_count(c, "withscores");
  const Object set = open_sorted(c, c[1]);
  const std::vector<Named> drawn =
      count >= std::ssize(set) ? scored_members(c, set, {0, set.size()}, true) : random_named(c, set, count);
  if (c.count() > 2) return reply_scored(c, drawn, c.count() == 4);
  drawn.empty() ? c.out.null() : c.text(drawn.front().name);
}

// Pops at most `count` members and saves the set. The returned views point into `before`.
std::vector<Named> pop_scored(Call& c, const Object& before, bool lowest, size_t count) {
  count = std::min(count, before.size());
  const Ranks ranks = lowest ? Ranks{0, count} : Ranks{before.size() - count, before.size()};
  Object set = before;
  remove_ranks(c, set, ranks);
  if (count > 0) c.save(set, lowest ? "zpopmin" : "zpopmax");
  return scored_members(c, before, ranks, !lowest);
}

void reply_member_and_score(Call& c, const Named& member) {
  c.text(member.name);
  c.out.real(score_in(member.payload));
}

void zpop(Call& c) {
  if (c.count() > 3) fail(kSyntaxError);
  const size_t count = c.count() == 3 ? c.at_least(0, 2, kNotPositive) : 1;
  const Object set = open_sorted(c, c[1]);
  const std::vector<Named> popped = pop_scored(c, set, c.name() == "zpopmin", count);
  if (c.count() == 3 || popped.empty()) return reply_scored(c, popped, true);
  c.out.array(2);
  reply_member_and_score(c, popped.front());
}

// Pops from the first of the keys that has something for this client, or waits.
void pop_from_first_set(Call& c, const MultiPop& request, bool replies_array,
                        std::optional<int64_t> timeout_ms) {
  for (const std::string_view key : request.keys) {
    const Object set = c.open_to_pop(key, ValueType::kSortedSet);
    if (!c.has_turn(set)) continue;
    const std::vector<Named> popped = pop_scored(c, set, request.is_first_end, count_to_pop(c, set, request));
    c.out.array(replies_array ? 2 : 3);
    c.text(key);
    if (replies_array) c.out.array(popped.size());
    std::vector<std::string> back{"zadd", std::string(key), "nx"};
    for (const Named& member : popped) {
      if (replies_array) c.out.array(2);
      reply_member_and_score(c, member);
      back.insert(back.end(), {real_text(score_in(member.payload)), std::string(member.name)});
    }
    return pack(c.give_back, back);
  }
  timeout_ms ? c.wait_for(request.keys, *timeout_ms) : c.out.null_array();
}

void bzpop(Call& c) {
  pop_from_first_set(c, {c.from(1).first(c.count() - 2), c.name() == "bzpopmin"}, false,
                     read_timeout(c, c.count() - 1));
}

void zmpop(Call& c) { pop_from_first_set(c, read_multi_pop(c, 1, "min", "max"), true, std::nullopt); }

void bzmpop(Call& c) {
  const MultiPop request = read_multi_pop(c, 2, "min", "max");
  pop_from_first_set(c, request, true, read_timeout(c, 1));
}

void zscan(Call& c) {
  scan_collection(
      c, ValueType::kSortedSet,
      [](Call& call, const Object& set) { return scored_members(call, set, {0, set.size()}); },
      [](Call& call, std::string_view payload) { call.text(call.out.text_of(score_in(payload))); });
}

constexpr CommandInfo kSortedSetCommands[] = {
    {"bzmpop", bzmpop, -5, kWrites | kBlocks, kNoKeys, "Pops from the first set that has members, or waits",
     kSince2, "min max count"},
    {"bzpopmax", bzpop, -3, kWrites | kBlocks, kKeysThenTimeout, "Pops the highest member, or waits for one",
     kSince2},
    {"bzpopmin", bzpop, -3, kWrites | kBlocks, kKeysThenTimeout, "Pops the lowest member, or waits for one",
     kSince2},
    {"zadd", zadd, -4, kAdds, kOneKey, "Adds members or changes their scores", kSince2,
     "nx xx gt lt ch incr"},
    {"zcard", [](Call& c) { c.number(open_sorted(c, c[1]).size()); }, 2, kReads, kOneKey,
     "Counts the members", kSince2},
    {"zincrby", zadd, 4, kAdds, kOneKey, "Adds to a score", kSince2, "nx xx gt lt ch incr"},
    {"zmpop", zmpop, -4, kWrites, kNoKeys, "Pops from the first set that has members", kSince2,
     "min max count"},
    {"zmscore", zscore, -3, kReads, kOneKey, "Returns several scores", kSince2},
    {"zpopmax", zpop, -2, kWrites, kOneKey, "Removes and returns the highest members", kSince2},
    {"zpopmin", zpop, -2, kWrites, kOneKey, "Removes and returns the lowest members", kSince2},
    {"zrandmember", zrandmember, -2, kReads, kOneKey, "Returns any members", kSince2, "withscores"},
    {"zrank", zrank, -3, kReads, kOneKey, "Returns how many members are lower", kSince2, "withscore@4"},
    {"zrem", zrem, -3, kWrites, kOneKey, "Removes members", kSince2},
    {"zrevrank", zrank, -3, kReads, kOneKey, "Returns how many members are higher", kSince2, "withscore@4"},
    {"zscan", zscan, -3, kReads, kOneKey, "Lists members and scores, some at a time", kSince2, "match count"},
    {"zscore", zscore, 3, kReads, kOneKey, "Returns a score", kSince2},
};

}  // namespace

std::span<const CommandInfo> sorted_set_commands() { return kSortedSetCommands; }

void add_scored(Call& c, Object& set, std::string_view member, double score) {
  const std::string payload = encode_score(score);
  put_named(c, set, member, payload);
  set.elements.by_score.put(Collection::score_key(payload, member), {});
}

std::vector<Named> scored_members(Call& c, const Object& set, Ranks ranks, bool backwards) {
  std::vector<Named> members;
  for (const Tree::Entry& entry : entries_of(c, set.elements.by_score, ranks, backwards))
    members.push_back({entry.key.substr(kScoreBytes), entry.key.substr(0, kScoreBytes)});
  return members;
}

void reply_scored(Call& c, const std::vector<Named>& members, bool with_scores) {
  if (with_scores) c.spend(members.size() * limits::kRedisVisitWork);
  with_scores ? c.out.pairs(members.size()) : c.out.array(members.size());
  for (const Named& member : members) {
    if (with_scores) c.out.pair();
    with_scores ? reply_member_and_score(c, member) : c.text(member.name);
  }
}

void reply_score_range(Call& c, const Object& set, Ranks ranks, bool backwards, bool with_scores) {
  const EntryWriter member = [](Call& to, const Tree::Entry& entry) {
    to.text(entry.key.substr(kScoreBytes));
  };
  const EntryWriter member_and_score = [](Call& to, const Tree::Entry& entry) {
    to.spend(limits::kRedisVisitWork);
    to.out.pair();
    reply_member_and_score(to, {entry.key.substr(kScoreBytes), entry.key.substr(0, kScoreBytes)});
  };
  with_scores ? c.out.pairs(ranks.size()) : c.out.array(ranks.size());
  end_reply_with(c, set.elements.by_score, ranks, backwards, with_scores ? member_and_score : member);
}

}  // namespace patronus::redis
