// Unions, intersections and differences of sorted sets. A plain set counts as one whose scores are 1.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/redis/families/sorted_sets.h"
#include "core/state/redis/stepped_writes.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

enum class Aggregate : uint8_t { kSum, kMin, kMax };

struct Source {
  Object set;
  double weight = 1;

  [[nodiscard]] double score(std::string_view payload) const {
    return weight * (set.type == ValueType::kSet ? 1 : score_in(payload));
  }
};

struct Combination {
  std::vector<Source> sources;
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  size_t count_max = SIZE_MAX;
};

using Scored = std::pair<double, std::string_view>;

double zero_if_nan(double score) { return std::isnan(score) ? 0 : score; }

double aggregated(Aggregate how, double so_far, double score) {
  if (how == Aggregate::kSum) return zero_if_nan(so_far + score);
  return (how == Aggregate::kMin ? score < so_far : score > so_far) ? score : so_far;
}

Combination read_combination(Call& c, size_t at) {
  if (c.integer(at) < 1)
    fail("ERR at least 1 input key is needed for '" + std::string(c.name()) + "' command");
  const auto keys = static_cast<size_t>(c.integer(at++));
  if (keys > c.count() - at) fail(kSyntaxError);
  Combination options;
  for (const std::string_view key : c.from(at).first(keys)) {
    Value value = c.find(key);
    const bool is_plain = value && value.item.view().type == ValueType::kSet;
    options.sources.push_back(
        {c.open(key, is_plain ? ValueType::kSet : ValueType::kSortedSet, std::move(value))});
  }
  at += keys;
  if (c.name() == "zintercard") {
    options.count_max = read_count_limit(c, at);
    return options;
  }
  for (; at < c.count(); ++at) {
    if (c.is(at, "weights") && at + keys < c.count()) {
      for (Source& source : options.sources) source.weight = c.real(++at, "ERR weight value is not a float");
    } else if (c.is(at, "aggregate") && at + 1 < c.count()) {
      ++at;
      options.aggregate = c.is(at, "min")   ? Aggregate::kMin
                          : c.is(at, "max") ? Aggregate::kMax
                                            : Aggregate::kSum;
      if (options.aggregate == Aggregate::kSum && !c.is(at, "sum")) fail(kSyntaxError);
    } else if (c.is(at, "withscores")) {
      options.with_scores = true;
    } else {
      fail(kSyntaxError);
    }
  }
  return options;
}

std::vector<Scored> sorted_union(Call& c, const Combination& options) {
  std::map<std::string_view, double> scores;
  for (const Source& source : options.sources) {
    c.spend(source.set.size() * 2 * limits::kRedisFindWork, source.set.elements.rows.bytes());
    for (const Named& member : all_named(c, source.set)) {
      const double score = zero_if_nan(source.score(member.payload));
      if (const auto [at, is_new] = scores.emplace(member.name, score); !is_new)
        at->second = aggregated(options.aggregate, at->second, score);
    }
  }
  std::vector<Scored> all;
  all.reserve(scores.size());
  for (const auto& [member, score] : scores) all.emplace_back(score, member);
  return all;
}

// The aggregated score of a member of the first set. nullopt unless the member is in all other sets
// (`is_in_others`), or in none of them.
std::optional<double> filtered_score(Call& c, const Combination& options, const Named& member,
                                     bool is_in_others) {
  double score = zero_if_nan(options.sources.front().score(member.payload));
  for (auto other = options.sources.begin() + 1; other != options.sources.end(); ++other) {
    const Tree::Value payload = find_named(c, other->set, member.name);
    if (payload.has_value() != is_in_others) return std::nullopt;
    if (payload) score = aggregated(options.aggregate, score, other->score(*payload));
  }
  return score;
}

std::vector<Scored> sorted_filter(Call& c, const Combination& options, bool is_in_others) {
  std::vector<Scored> found;
  options.sources.front().set.elements.rows.for_each(0, SIZE_MAX, false, [&](const Tree::Entry& row) {
    c.spend(limits::kRedisVisitWork);
    const Named member = Collection::named(row);
    if (const std::optional<double> score = filtered_score(c, options, member, is_in_others))
      found.emplace_back(*score, member.name);
    return found.size() < options.count_max;
  });
  return found;
}

void add_to_union(Call& c, const Combination& options, Object& result, size_t source, const Named& member) {
  double score = zero_if_nan(options.sources[source].score(member.payload));
  if (const Tree::Value so_far = find_named(c, result, member.name)) {
    score = aggregated(options.aggregate, score_in(*so_far), score);
    erase_named(c, result, member.name);
  }
  add_scored(c, result, member.name, score);
}

// Returns false if the sets are small enough for one step.
bool store_sorted_in_steps(Call& c, const Combination& options) {
  const bool is_union = c.name() == "zunionstore";
  std::vector<SourceRange> sources;
  sources.reserve(options.sources.size());
  // Each member of the first set is looked up in the others.
  for (const Source& source : options.sources)
    sources.push_back({(is_union ? source : options.sources.front()).set.elements.rows});
  if (!needs_steps(c, sources)) return false;
  if (!is_union) sources.resize(1);
  const auto add = [options, is_union, is_in_others = c.name() == "zinterstore"](
                       Call& step, Object& result, size_t source, const Tree::Entry& row) {
    const Named member = Collection::named(row);
    if (is_union) return add_to_union(step, options, result, source, member);
    if (const std::optional<double> score = filtered_score(step, options, member, is_in_others))
      add_scored(step, result, member.name, *score);
  };
  store_in_steps(c, ValueType::kSortedSet, std::move(sources), add);
  return true;
}

void combine_sorted(Call& c) {
  const bool stores = c.name().ends_with("store");
  Combination options = read_combination(c, stores ? 2 : 1);
  const bool is_difference = c.name().starts_with("zdiff");
  // Redis adds the scores in this order, which affects rounding.
  if (!is_difference)
    std::ranges::stable_sort(options.sources, {}, [](const Source& source) { return source.set.size(); });
  if (stores && c.context.step_work > 0 && store_sorted_in_steps(c, options)) return;
  std::vector<Scored> all =
      c.name().starts_with("zunion") ? sorted_union(c, options) : sorted_filter(c, options, !is_difference);
  if (c.name() == "zintercard") return c.number(all.size());
  if (stores) {
    c.expect_changes(all.size());
    Object result{c[1], ValueType::kSortedSet};
    for (const auto& [score, member] : all) add_scored(c, result, member, score);
    return c.replace(result, c.name());
  }
  c.spend(all.size() * limits::kRedisFindWork);
  std::ranges::sort(all);
  options.with_scores ? c.out.pairs(all.size()) : c.out.array(all.size());
  for (const auto& [score, member] : all) {
    if (options.with_scores) c.out.pair();
    c.text(member);
    if (options.with_scores) c.out.real(score == 0 ? 0 : score);
  }
}

constexpr CommandInfo kSortedUnionCommands[] = {
    {"zdiff", combine_sorted, -3, kReads, kNoKeys, "Returns the members that only the first set has", kSince2,
     "withscores"},
    {"zdiffstore", combine_sorted, -4, kAdds, kOneKey, "Stores the members that only the first set has",
     kSince2},
    {"zinter", combine_sorted, -3, kReads, kNoKeys, "Returns the members that all sets have", kSince2,
     "weights aggregate sum min max withscores"},
    {"zintercard", combine_sorted, -3, kReads, kNoKeys, "Counts the members that all sets have", kSince2,
     "limit"},
    {"zinterstore", combine_sorted, -4, kAdds, kOneKey, "Stores the members that all sets have", kSince2,
     "weights aggregate sum min max"},
    {"zunion", combine_sorted, -3, kReads, kNoKeys, "Returns the members of all sets", kSince2,
     "weights aggregate sum min max withscores"},
    {"zunionstore", combine_sorted, -4, kAdds, kOneKey, "Stores the members of all sets", kSince2,
     "weights aggregate sum min max"},
};

}  // namespace

std::span<const CommandInfo> sorted_union_commands() { return kSortedUnionCommands; }

}  // namespace patronus::redis
