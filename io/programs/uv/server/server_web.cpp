// The server's part for requests to other servers.
#include <memory>
#include <optional>
#include <utility>

#include "io/contract/cluster/notifications.h"
#include "io/programs/uv/server/server.h"
#include "io/services/notifications/limits.h"

namespace patronus::uv {

// The threads start with the first request, since most clusters send none. Notifications have separate
// threads, one for each notification that can be in flight. So a dead target delays neither another target
// nor a login.
bool Server::fetch(WebRequest&& request) {
  std::unique_ptr<WebClient>& client = request.is_notification ? notifications_ : web_;
  const size_t threads =
      request.is_notification ? contract::kNotifyTargetsMax + notify::kTestsMax : limits::kWebThreads;
  const auto take_answers = [this, &client] {
    while (const std::optional<WebAnswer> answer = client->take_answer()) {
      driver_->fetched(*answer);
      needs_flush_ = true;
    }
  };
  if (!client) client = std::make_unique<WebClient>(notifier(take_answers), threads);
  return client->submit(std::move(request));
}

}  // namespace patronus::uv
