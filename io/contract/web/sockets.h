// The ticket with which a page opens a WebSocket.
#pragma once

#include <cstdint>
#include <string>

#include "io/contract/route.h"

namespace patronus::contract {

struct SocketTicket {
  BODY();
  std::string FIELD(ticket);
  int64_t FIELD(expires_in, "Lifetime in seconds.");
};

constexpr Route<SocketTicket> kCreateSocketTicket{"/api/v1/ws/ticket", Method::kPost};

}  // namespace patronus::contract
