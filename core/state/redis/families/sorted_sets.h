// What the commands for sorted sets share.
#pragma once

#include <string_view>
#include <vector>

#include "core/state/redis/collections.h"

namespace patronus::redis {

[[nodiscard]] inline Object open_sorted(Call& c, std::string_view key) {
  return c.open(key, ValueType::kSortedSet);
}
// The set doesn't have the member yet.
void add_scored(Call& c, Object& set, std::string_view member, double score);
// By score; the payloads are the scores.
[[nodiscard]] std::vector<Named> scored_members(Call& c, const Object& set, Ranks ranks,
                                                bool backwards = false);
void reply_scored(Call& c, const std::vector<Named>& members, bool with_scores);
// Like both of these together, as the end of a command's reply.
void reply_score_range(Call& c, const Object& set, Ranks ranks, bool backwards, bool with_scores);

}  // namespace patronus::redis
