// The request that turns an HTTP connection into a WebSocket (RFC 6455 section 4.2).
#pragma once

#include "core/base/result.h"
#include "io/protocols/http/message.h"
#include "io/protocols/http/refusal.h"

namespace patronus::websocket {

// The response with status 101, or why the request can't be accepted. A refusal with status 426 needs the
// headers that add_offer() adds.
Result<http::Response, http::Refusal> accept(const http::Request& request);
// Tells the client which protocol this path speaks.
void add_offer(http::Response& response);

}  // namespace patronus::websocket
