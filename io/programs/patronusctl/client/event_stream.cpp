#include "io/programs/patronusctl/client/event_stream.h"

#include <charconv>
#include <utility>

namespace patronus::ctl {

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

}  // namespace patronus::ctl
