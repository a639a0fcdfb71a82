// The server's part for requests to other servers.
#include <memory>
#include <optional>
#include <utility>

#include "io/programs/uv/server.h"

namespace patronus::uv {

// Most clusters send none, so the threads start with the first.
bool Server::fetch(WebRequest&& request) {
  if (!web_) {
    web_done_ = std::make_unique<Handle<uv_async_t>>();
    uv_async_init(loop_.get(), web_done_->get(),
                  [](uv_async_t* handle) { Handle<uv_async_t>::call(handle); });
    web_done_->on([this] {
      while (const std::optional<WebAnswer> answer = web_->take_answer()) {
        driver_->fetched(*answer);
        needs_flush_ = true;
      }
    });
    web_ = std::make_unique<WebClient>([this] { uv_async_send(web_done_->get()); });
  }
  return web_->submit(std::move(request));
}

}  // namespace patronus::uv
