#include "io/protocols/auth/tokens/socket_ticket.h"

#include "core/base/limits.h"
#include "io/base/json/base64.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {

std::string make_socket_ticket(const SocketTicket& ticket, Crypto& crypto) {
  const std::string said = ticket.sid + "." + ticket.id + "." + std::to_string(ticket.expires_lease_ms);
  return said + "." + json::base64url_encode(crypto.mac("socket-ticket", said));
}

std::optional<SocketTicket> read_socket_ticket(std::string_view text, Crypto& crypto) {
  std::string_view rest = text;
  SocketTicket ticket{std::string(http::take_until(rest, '.')), std::string(http::take_until(rest, '.'))};
  const std::optional<uint64_t> expires = http::parse_number(http::take_until(rest, '.'));
  if (!is_id(ticket.sid) || !is_id(ticket.id) || !expires ||
      *expires > static_cast<uint64_t>(limits::kStampMax))
    return std::nullopt;
  ticket.expires_lease_ms = static_cast<int64_t>(*expires);
  // Compares the whole text, so that another spelling of the same ticket is refused.
  if (!is_authentic(text, crypto, [&](Crypto& one) { return make_socket_ticket(ticket, one); }))
    return std::nullopt;
  return ticket;
}

}  // namespace patronus::auth
