#include "io/client/event_stream.h"

#include <charconv>
#include <chrono>
#include <thread>
#include <utility>

namespace patronus::client {

void EventStream::feed(std::string_view bytes) {
  input_ += bytes;
  for (size_t end = input_.find("\n\n"); end != std::string::npos; end = input_.find("\n\n")) {
    const std::string event = input_.substr(0, end + 1);
    input_.erase(0, end + 2);
    take_event(event);
  }
}

void EventStream::restart() {
  input_.clear();
  events_.clear();
}

void EventStream::take_event(std::string_view text) {
  WatchEvent event;
  uint64_t revision = 0;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(line.size() + 1);
    const size_t colon = line.find(": ");
    if (colon == std::string_view::npos) continue;
    const std::string_view value = line.substr(colon + 2);
    if (line.starts_with("event:")) event.name = value;
    if (line.starts_with("data:")) event.data = value;
    if (line.starts_with("id:")) std::from_chars(value.data(), value.data() + value.size(), revision);
  }
  if (event.name.empty()) return;
  events_.push_back(std::move(event));
  if (revision == 0) return;
  const std::vector<WatchEvent> events = std::exchange(events_, {});
  if (revision <= last_) return;
  last_ = revision;
  revision_(revision, events);
}

std::optional<HttpReply> follow_watch(Router& router, Question watch, EventStream& stream, bool waits,
                                      const std::function<bool(bool has_heard)>& goes_on) {
  bool has_ended = false;
  watch.on_part = [&](std::string_view part) {
    stream.feed(part);
    has_ended = !goes_on(true);
    return !has_ended;
  };
  while (true) {
    stream.restart();
    watch.headers.clear();
    if (stream.last() > 0) watch.headers.push_back("Last-Event-ID: " + std::to_string(stream.last()));
    HttpReply reply = router.ask(watch);
    if (has_ended || !goes_on(false)) return std::nullopt;
    waits = waits || reply.was_streamed;
    // A load balancer answers 502 or 504 for a node that it has lost.
    const bool is_outage = reply.status == 0 || reply.status >= 500 || reply.status == 429;
    if (reply.status != 200 && reply.status != 503 && !(waits && is_outage)) return reply;
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
  }
}

}  // namespace patronus::client
