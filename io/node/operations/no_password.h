// patronusd --dev --no-password: clients of the ports for Redis and etcd count as one token, as if they had
// shown its certificate. Nobody has that token's secret or key, so it is of no use to another start.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/operations.h"
#include "core/state/state_view.h"
#include "io/node/gateway/gateway.h"
#include "io/node/operations/access.h"
#include "io/node/ports.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// The same client, with the token.
[[nodiscard]] Remote without_password(Remote remote);
[[nodiscard]] bool needs_no_password(const Remote& remote);
// A write that stores the token; nullopt if it exists. It may use the shared namespaces of Redis and etcd.
[[nodiscard]] std::optional<BatchOp> missing_no_password_token(const StateView& state, int64_t wall_ms);

// For a Redis client. CannotVouch until the node has stored the token.
[[nodiscard]] Identification identify_without_password(Gateway& gateway, Now now);
// For etcd's JSON form. nullopt unless the client needs no password and has sent none. A browser can reach
// loopback addresses, so whatever a web page could have sent is refused.
[[nodiscard]] std::optional<Who> identify_without_password(Gateway& gateway, const http::Request& request,
                                                           const Remote& remote, Now now, bool stale_will_do);

}  // namespace patronus::api
