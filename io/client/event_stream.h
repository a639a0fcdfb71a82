// Parses the Server-Sent Events (WHATWG HTML, section 9.2) of a watch, and resumes it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/client/router.h"

namespace patronus::client {

struct WatchEvent {
  std::string name;  // put, delete or progress
  std::string data;  // JSON
};

class EventStream {
 public:
  // Called once for each revision, with all of its events.
  using Revision = std::function<void(uint64_t revision, const std::vector<WatchEvent>& events)>;
  explicit EventStream(Revision revision) : revision_(std::move(revision)) {}

  void feed(std::string_view bytes);
  // Call it before reading another stream. Drops an incomplete revision: the server sends it again.
  void restart();
  // The last complete revision; 0 before the first. Repeated revisions are ignored.
  uint64_t last() const { return last_; }

 private:
  void take_event(std::string_view text);

  Revision revision_;
  std::string input_;
  std::vector<WatchEvent> events_;
  uint64_t last_ = 0;
};

// Feeds the stream with a watch. When a node stops or falls silent, another one continues after the last
// revision. It ends when `goes_on` returns false, which is asked after each part (true) and each attempt
// (false). Otherwise it returns the response that has ended it. `waits`: an outage doesn't end it, even at
// the beginning.
[[nodiscard]] std::optional<HttpReply> follow_watch(Router& router, Question watch, EventStream& stream,
                                                    bool waits,
                                                    const std::function<bool(bool has_heard)>& goes_on);

}  // namespace patronus::client
