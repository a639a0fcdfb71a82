// Copies keys for a script process, so that it can predict the replies to a script's Redis calls without
// asking the leader. messages.h defines jobs, units and questions.
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "core/node/scripts/messages.h"
#include "core/state/redis/overlay.h"

namespace patronus::scripts {

// Adds to the job the keys that the unit's scripts declare, and their children (kChildSeparator). Skips keys
// that are in `named`, and adds the others to it as views into `unit`.
void copy_declared_keys(const redis::Overlay& keys, const JobUnit& unit, std::set<std::string_view>& named,
                        Job& job);
[[nodiscard]] std::vector<KnownKey> copy_wanted_keys(const redis::Overlay& keys, std::string_view ns,
                                                     const Question& query);
// Call this with the reply to each call of the query. It adds the reply to `answer` if the process has
// assumed that the call succeeds. Returns false if the unit must be undone, because that reply is an error or
// too large.
[[nodiscard]] bool copy_unread_reply(const Question& query, size_t position, std::string_view reply,
                                     Answer& answer);

// Frees memory, since each change of a collection keeps a copy of some tree nodes. If there are many changes
// after `since`, this keeps only the last change of each key, and moves `since` to the end.
void drop_replaced(redis::Overlay& keys, redis::Overlay::Mark& since);

}  // namespace patronus::scripts
