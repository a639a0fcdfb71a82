// The dispatcher's view of a client: an HTTP connection or a gRPC call.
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
  // Counts the client's connection for the application, as ConnectionTable::claim() does.
  [[nodiscard]] virtual bool claim(std::string_view application, Now now) = 0;
  // The usage stats of the client's connection.
  [[nodiscard]] virtual activity::Client& figures() = 0;
  // Delivers the response. Called once for each Dispatcher::begin(), possibly before that returns. It must
  // not detach the client.
  virtual void answer(http::Response&& response, const std::string& request_id, Now now) = 0;
  // Where the body of a streaming response is written; null if the client can't receive a stream.
  [[nodiscard]] virtual http::Outlet* outlet() = 0;
  // Called after data was appended to the outlet, so that the server flushes it.
  virtual void touch() {}
  // True if the client has closed its sending side. That is how a proxy signals that its own client has
  // disconnected.
  [[nodiscard]] virtual bool has_left() const { return false; }
};

}  // namespace patronus
