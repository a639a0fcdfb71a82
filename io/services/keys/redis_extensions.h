// Additional commands that exist only for Redis over HTTP, which has no connection state and can't stream
// replies. `patronusctl redis` needs them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/state/redis/call.h"
#include "core/state/state_view.h"

namespace patronus::api {

// CHANGES, or CONFIG GET notify-keyspace-events.
[[nodiscard]] bool is_extended_read(redis::Words args);
// CONFIG SET notify-keyspace-events LETTERS.
[[nodiscard]] bool is_setting_key_events(redis::Words args);

// Answers such a read, or a scan of a hash or set that has few but very large elements. Returns the work, or
// nullopt if the command is an ordinary one.
[[nodiscard]] std::optional<uint64_t> answer_extended_read(const StateView& store,
                                                           const redis::Context& context, redis::Words args,
                                                           std::string& replies);

}  // namespace patronus::api
