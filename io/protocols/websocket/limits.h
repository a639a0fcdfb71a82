// Limits of one WebSocket connection.
#pragma once

#include <cstddef>

namespace patronus::websocket {

// Of one frame from a client. Its parts aren't kept, so a message of many frames may be longer.
inline constexpr size_t kFrameBytesMax = 4096;
// Responses to pings that wait until the client reads. Beyond this, the connection is closed.
inline constexpr size_t kPongsWaitingMax = 1000;

}  // namespace patronus::websocket
