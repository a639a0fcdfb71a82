// Tickets with which browsers open WebSockets: their scripts can't send an Authorization header there, and a
// URL must not have a token that is good for anything else. The code in a ticket authenticates it with the
// cluster secret, so every node accepts it. The log knows which tickets were used.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

struct SocketTicket {
  std::string sid;  // the session that the WebSocket belongs to
  std::string id;   // a new_id(), by which the log knows that the ticket was used
  int64_t expires_lease_ms = 0;

  friend bool operator==(const SocketTicket&, const SocketTicket&) = default;
};
[[nodiscard]] std::string make_socket_ticket(const SocketTicket& ticket, Crypto& crypto);
// nullopt unless `text` is exactly what make_socket_ticket() returns.
[[nodiscard]] std::optional<SocketTicket> read_socket_ticket(std::string_view text, Crypto& crypto);

}  // namespace patronus::auth
