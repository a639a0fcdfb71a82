// A load balancer checks a request only once, but a WebSocket or an event stream lasts for hours. So the
// check returns a pass: a text that identifies the caller. The bundled HAProxy sends the pass back
// periodically, to ask whether the connection may stay open.
#pragma once

#include <optional>
#include <string>

#include "io/node/gateway/caller.h"
#include "io/node/operations/call.h"
#include "io/node/operations/view.h"

namespace patronus::api {

// A pass contains the id of the session or token, which is not a secret. `caller` is null for an anonymous
// visitor of a public path.
[[nodiscard]] std::string pass_of(const Caller* caller);

// An error unless the request comes from a trusted proxy.
[[nodiscard]] std::optional<Problem> refuse_untrusted_balancer(const View& node, const Call& call);

}  // namespace patronus::api
