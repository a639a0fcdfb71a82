// The copies of keys that a leader gives to a process for scripts, so that it can predict calls.
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "core/node/scripts/messages.h"
#include "core/state/redis/overlay.h"

namespace patronus::scripts {

// Adds those that the unit's scripts declare, and their children, unless they are `named` already. The names
// point into the unit.
void copy_declared_keys(const redis::Overlay& keys, const JobUnit& unit, std::set<std::string_view>& named,
                        Job& job);
[[nodiscard]] std::vector<KnownKey> copy_wanted_keys(const redis::Overlay& keys, std::string_view ns,
                                                     const Question& query);
// Call it with the reply of each call of the question. False if the unit must be undone.
[[nodiscard]] bool copy_unread_reply(const Question& query, size_t position, std::string_view reply,
                                     Answer& answer);

// Each change of a collection keeps a copy of some of its nodes. If there are many changes after `since`,
// this drops those that later ones replace, and moves `since` to the end.
void drop_replaced(redis::Overlay& keys, redis::Overlay::Mark& since);

}  // namespace patronus::scripts
