// The server's part for requests to other servers.
#include <memory>
#include <optional>
#include <utility>

#include "io/base/limits.h"
#include "io/contract/cluster/notifications.h"
#include "io/programs/uv/server/server.h"
#include "io/services/notifications/limits.h"

namespace patronus::uv {

// The threads start with the first request, since most clusters send none. Notifications have separate
// threads, one for each notification that can be in flight. So a dead target delays neither another target
// nor a login.
bool Server::fetch(WebRequest&& request) {
  if (!web_done_) {
    web_done_ = std::make_unique<Handle<uv_async_t>>();
    uv_async_init(loop_.get(), web_done_->get(),
                  [](uv_async_t* handle) { Handle<uv_async_t>::call(handle); });
    web_done_->on([this] {
      for (WebClient* client : {web_.get(), notifications_.get()}) {
        if (client == nullptr) continue;
        while (const std::optional<WebAnswer> answer = client->take_answer()) {
          driver_->fetched(*answer);
          needs_flush_ = true;
        }
      }
    });
  }
  std::unique_ptr<WebClient>& client = request.is_notification ? notifications_ : web_;
  const size_t threads =
      request.is_notification ? contract::kNotifyTargetsMax + notify::kTestsMax : limits::kWebThreads;
  if (!client) client = std::make_unique<WebClient>([this] { uv_async_send(web_done_->get()); }, threads);
  return client->submit(std::move(request));
}

}  // namespace patronus::uv
