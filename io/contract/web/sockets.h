// The ticket with which a page opens a WebSocket.
#pragma once

#include <cstdint>
#include <string>

#include "io/contract/route.h"

namespace patronus::contract {

struct SocketTicket {
  std::string ticket = {};
  int64_t expires_in = 0;
  Object table() { return {{"ticket", ticket}, {"expires_in", expires_in, "Lifetime in seconds."}}; }
};

constexpr Route<SocketTicket> kCreateSocketTicket{"/api/v1/ws/ticket", Method::kPost};

}  // namespace patronus::contract
