#include "sim/world/receiver.h"

#include <chrono>
#include <string>
#include <utility>

#include "io/base/json/json.h"

namespace patronus::sim {

using namespace std::chrono_literals;

void Receiver::take(const WebRequest& request, std::function<void(const WebAnswer&)> respond) {
  // More failures in a row would make a finding of their own, and trials long.
  const bool may_fail = failures_ < 3;
  if (may_fail && tape_.chance(200)) down_until_ = events_.now() + tape_.between(1s, 8s);
  const bool is_taken = events_.now() >= down_until_;
  const bool is_response_lost = may_fail && tape_.chance(200);
  failures_ = is_taken && !is_response_lost ? 0 : failures_ + 1;
  for (const std::string& header : request.headers) {
    if (header.starts_with("webhook-timestamp: "))
      last_timestamp_ = std::stoll(header.substr(header.find(' ')));
  }
  const auto body = *json::parse(request.form, {.bytes_max = 1U << 20U, .members_max = 10'000});
  for (const picojson::value& notification : body.get("notifications").get<picojson::array>()) {
    const auto text = [&](const char* name) { return notification.get(name).to_str(); };
    attempts_.push_back({text("id"), text("key"), text("event"), text("code"), text("state"), is_taken});
  }
  WebAnswer answer{.ticket = request.ticket, .status = is_taken ? 200 : 503};
  if (is_response_lost) answer = {.ticket = request.ticket, .error = "it did not respond in time"};
  const Duration delay =
      is_response_lost ? request.patience : tape_.between(1ms, tape_.chance(400) ? 5s : 50ms);
  events_.after(delay, [answer, moved = std::move(respond)] { moved(answer); });
}

}  // namespace patronus::sim
