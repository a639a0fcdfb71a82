// A call of a gRPC client, as the HTTP server sees it.
#pragma once

#include "core/base/time.h"
#include "io/http/message.h"
#include "io/http/outlet.h"
#include "io/ports.h"

namespace patronus {

class RpcCall : public http::Outlet {
 public:
  [[nodiscard]] virtual const Remote& remote() const = 0;
  // Once for each HttpServer::ask(). It doesn't remove the call.
  virtual void answer(http::Response&& response, Now now) = 0;
};

}  // namespace patronus
