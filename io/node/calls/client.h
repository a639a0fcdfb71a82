// Where calls come from: a connection of HTTP, or a call of gRPC.
#pragma once

#include <string>
#include <string_view>

#include "io/node/activity/ledger.h"
#include "io/node/ports.h"
#include "io/protocols/http/message.h"
#include "io/protocols/http/outlet.h"

namespace patronus {

class CallingClient {
 public:
  virtual ~CallingClient() = default;
  [[nodiscard]] virtual const Remote& remote() const = 0;
  // ConnectionTable::claim() for its connection.
  [[nodiscard]] virtual bool claim(std::string_view application, Now now) = 0;
  // Of its connection.
  [[nodiscard]] virtual activity::Client& figures() = 0;
  // Once for each Dispatcher::begin(), perhaps at once. It must not detach the client.
  virtual void answer(http::Response&& response, const std::string& request_id, Now now) = 0;
  // For the rest of a response that goes on; null if the client takes none.
  [[nodiscard]] virtual http::Outlet* outlet() = 0;
  // The outlet has got something.
  virtual void touch() {}
  // True if it can't send any more. A proxy closes the connection of a client that has left in that way.
  [[nodiscard]] virtual bool has_left() const { return false; }
};

}  // namespace patronus
