// patronusd --dev --no-password: clients on the Redis and etcd ports are authenticated as one built-in API
// token, as if they had presented its certificate. Nobody has that token's secret or key, so it is useless
// after a restart without the flag.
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

// Returns `remote` with the built-in token attached.
[[nodiscard]] Remote without_password(Remote remote);
[[nodiscard]] bool needs_no_password(const Remote& remote);
// A write that stores the token; nullopt if it exists. It may use the shared namespaces of Redis and etcd.
[[nodiscard]] std::optional<BatchOp> missing_no_password_token(const StateView& state, int64_t wall_ms);

// Identifies a Redis client. Returns CannotVouch until the node has stored the token.
[[nodiscard]] Identification identify_without_password(Gateway& gateway, Now now);
// Identifies a request to etcd's JSON API. nullopt unless the client needs no password and has sent none. A
// browser can reach loopback addresses, so any request that a web page could have sent is refused.
[[nodiscard]] std::optional<Who> identify_without_password(Gateway& gateway, const http::Request& request,
                                                           const Remote& remote, Now now, bool stale_will_do);

}  // namespace patronus::api
