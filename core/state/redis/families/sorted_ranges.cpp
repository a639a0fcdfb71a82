// Commands for ranges of sorted sets: by rank, by score, or by the members' own order.
#include <algorithm>
#include <optional>
#include <string>

#include "core/state/redis/families/sorted_sets.h"
#include "core/state/redis/stepped_writes.h"
#include "core/state/redis/values.h"
#include "core/state/rows.h"

namespace patronus::redis {
namespace {

enum class RangeBy : uint8_t { kRank, kScore, kLex };

RangeBy range_named_in(std::string_view command) {
  if (command.ends_with("score") || command == "zcount") return RangeBy::kScore;
  return command.contains("lex") ? RangeBy::kLex : RangeBy::kRank;
}

// The rank at which a score range begins or ends (`is_upper`). `bound` is a score, with '(' if it is
// exclusive.
size_t rank_of_score(const Tree& by_score, std::string_view bound, bool is_upper) {
  const bool is_open = bound.starts_with('(');
  bound.remove_prefix(is_open ? 1 : 0);
  const size_t blanks = std::min(bound.find_first_not_of(' '), bound.size());
  const std::optional<double> score = bound.empty() ? 0 : real_number(bound.substr(blanks));
  if (!score) fail("ERR min or max is not a float");
  return by_score.rank(row_name(score_order(*score) + (is_open != is_upper ? 1 : 0)));
}

// Like rank_of_score(), for a lexicographical range. It assumes that all members have the same score.
size_t rank_of_member(const Tree& by_score, std::string_view bound, bool is_upper) {
  if (bound == "-" || bound == "+") return bound == "-" ? 0 : by_score.size();
  if (!bound.starts_with('(') && !bound.starts_with('[')) fail("ERR min or max not valid string range item");
  const bool passes_equal = bound.starts_with('(') != is_upper;
  size_t first = 0;
  for (size_t end = by_score.size(); first < end;) {
    const size_t middle = first + (end - first) / 2;
    const int order = by_score.at(middle).key.substr(kScoreBytes).compare(bound.substr(1));
    if (order < 0 || (order == 0 && passes_equal)) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  return first;
}

Ranks ranks_in(const Call& c, const Tree& by_score, RangeBy by, size_t low_at, size_t high_at) {
  if (by == RangeBy::kRank) {
    const int64_t first = c.integer(low_at);
    return Ranks::between(first, c.integer(high_at), by_score.size());
  }
  const auto rank_of = by == RangeBy::kScore ? rank_of_score : rank_of_member;
  const size_t first = rank_of(by_score, c[low_at], false);
  return {first, std::max(first, rank_of(by_score, c[high_at], true))};
}

struct OpenRange {
  Object set;
  Ranks ranks;
};

// A wrong range is reported before a wrong type.
OpenRange open_range(Call& c, size_t key_at, RangeBy by, bool is_swapped = false) {
  Value value = c.find(c[key_at]);
  c.spend(2 * limits::kRedisFindWork);
  const Ranks ranks =
      ranks_in(c, value.elements.by_score, by, key_at + (is_swapped ? 2 : 1), key_at + (is_swapped ? 1 : 2));
  return {c.open(c[key_at], ValueType::kSortedSet, std::move(value)), ranks};
}

struct RangeOptions {
  RangeBy by = RangeBy::kRank;
  bool is_reversed = false;
  bool with_scores = false;
  int64_t offset = 0;
  int64_t count = -1;
};

RangeOptions read_range_options(const Call& c, size_t at) {
  RangeOptions options{range_named_in(c.name()), c.name().starts_with("zrev")};
  for (; at < c.count(); ++at) {
    if (c.is(at, "withscores")) {
      options.with_scores = true;
    } else if (c.is(at, "limit") && at + 2 < c.count()) {
      options.offset = c.integer(++at);
      options.count = c.integer(++at);
    } else if (!options.is_reversed && c.is(at, "rev")) {
      options.is_reversed = true;
    } else if (options.by == RangeBy::kRank && (c.is(at, "byscore") || c.is(at, "bylex"))) {
      options.by = c.is(at, "byscore") ? RangeBy::kScore : RangeBy::kLex;
    } else {
      fail(kSyntaxError);
    }
  }
  if (options.count != -1 && options.by == RangeBy::kRank)
    fail("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (options.with_scores && options.by == RangeBy::kLex)
    fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  return options;
}

Ranks limited(Ranks all, const RangeOptions& options, size_t size) {
  if (options.by == RangeBy::kRank)
    return options.is_reversed ? Ranks{size - all.end, size - all.first} : all;
  // As unsigned numbers, a negative offset passes all members, and a negative count takes all.
  const size_t passed = std::min(static_cast<size_t>(options.offset), all.size());
  const size_t taken = std::min(static_cast<size_t>(options.count), all.size() - passed);
  const size_t first = options.is_reversed ? all.end - passed - taken : all.first + passed;
  return {first, first + taken};
}

void zrange(Call& c) {
  const bool stores = c.name() == "zrangestore";
  const size_t key_at = stores ? 2 : 1;
  const RangeOptions options = read_range_options(c, key_at + 3);
  const OpenRange range =
      open_range(c, key_at, options.by, options.is_reversed && options.by != RangeBy::kRank);
  const Ranks ranks = limited(range.ranks, options, range.set.size());
  if (!stores) return reply_score_range(c, range.set, ranks, options.is_reversed, options.with_scores);
  if (const std::vector<SourceRange> source{{range.set.elements.by_score, ranks}}; needs_steps(c, source)) {
    return store_in_steps(c, ValueType::kSortedSet, source,
                          [](Call& step, Object& result, size_t, const Tree::Entry& member) {
                            add_scored(step, result, member.key.substr(kScoreBytes), score_in(member.key));
                          });
  }
  const std::vector<Named> members = scored_members(c, range.set, ranks, options.is_reversed);
  c.expect_changes(members.size());
  Object result{c[1], ValueType::kSortedSet};
  for (const Named& member : members) add_scored(c, result, member.name, score_in(member.payload));
  c.replace(result, "zrangestore");
}

void zcount(Call& c) { c.number(open_range(c, 1, range_named_in(c.name())).ranks.size()); }

void zremrange(Call& c) {
  OpenRange range = open_range(c, 1, range_named_in(c.name()));
  const auto finish = [event = c.name(), count = range.ranks.size()](Call& call, Object& set) {
    if (count > 0) call.save(set, event);
    call.number(count);
  };
  remove_ranks_and_finish(c, range.set, range.ranks, false, finish);
}

constexpr CommandInfo kSortedRangeCommands[] = {
    {"zcount", zcount, 4, kReads, kOneKey, "Counts the members between two scores", kSince2},
    {"zlexcount", zcount, 4, kReads, kOneKey, "Counts the members between two others", kSince2},
    {"zrange", zrange, -4, kReads, kOneKey, "Returns a range of members", kSince2,
     "byscore bylex rev limit withscores"},
    {"zrangebylex", zrange, -4, kReads, kOneKey, "Returns the members between two others", kSince2,
     "limit withscores"},
    {"zrangebyscore", zrange, -4, kReads, kOneKey, "Returns the members between two scores", kSince2,
     "limit withscores"},
    {"zrangestore", zrange, -5, kAdds, kTwoKeys, "Stores a range of members", kSince2,
     "byscore bylex rev limit"},
    {"zremrangebylex", zremrange, 4, kWrites, kOneKey, "Removes the members between two others", kSince2},
    {"zremrangebyrank", zremrange, 4, kWrites, kOneKey, "Removes the members between two ranks", kSince2},
    {"zremrangebyscore", zremrange, 4, kWrites, kOneKey, "Removes the members between two scores", kSince2},
    {"zrevrange", zrange, -4, kReads, kOneKey, "Returns a range of members, the highest first", kSince2,
     "limit withscores"},
    {"zrevrangebylex", zrange, -4, kReads, kOneKey, "Returns the members between two others, the last first",
     kSince2, "limit withscores"},
    {"zrevrangebyscore", zrange, -4, kReads, kOneKey,
     "Returns the members between two scores, the highest first", kSince2, "limit withscores"},
};

}  // namespace

std::span<const CommandInfo> sorted_range_commands() { return kSortedRangeCommands; }

}  // namespace patronus::redis
