// What the commands for sorted sets share.
#pragma once

#include <string_view>
#include <vector>

#include "core/state/redis/collections.h"

namespace patronus::redis {

[[nodiscard]] inline Object open_sorted(Call& c, std::string_view key) {
  return c.open(key, ValueType::kSortedSet);
}
// The score index must not contain the member, so the caller first removes an old score.
void add_scored(Call& c, Object& set, std::string_view member, double score);
// The members in `ranks`, ordered by score. The payloads are the encoded scores.
[[nodiscard]] std::vector<Named> scored_members(Call& c, const Object& set, Ranks ranks,
                                                bool backwards = false);
void reply_scored(Call& c, const std::vector<Named>& members, bool with_scores);
// Combines scored_members() and reply_scored(). It must be the end of the reply, since it may write in steps.
void reply_score_range(Call& c, const Object& set, Ranks ranks, bool backwards, bool with_scores);

}  // namespace patronus::redis
