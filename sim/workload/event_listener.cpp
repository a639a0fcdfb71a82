#include "sim/workload/event_listener.h"

#include <algorithm>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

EventListener::EventListener(const Profile& profile, Events& events, Tape& tape, Network& network,
                             std::function<const Tables&()> tables)
    : profile_(profile),
      events_(events),
      tape_(tape.track("listener")),
      any_node_(tape_, profile.nodes),
      tables_(std::move(tables)),
      exchange_(kListenerHost, events, network) {}

void EventListener::start() {
  if (profile_.watches) rest();
}

void EventListener::rest() {
  events_.after(tape_.pause(1ms, 300ms), [this] {
    if (finishing_) return;
    if (token_.empty()) return log_in();
    listen();
  });
}

void EventListener::log_in() {
  exchange_.ask(any_node_(), login_request(), 6s, [this](const std::optional<HttpAnswer>& answer) {
    if (answer && answer->status == 200) token_ = text_between(answer->body, "\"access_token\":\"", "\"");
    events_.after(300ms, [this] { rest(); });
  });
}

void EventListener::listen() {
  std::string request = "GET /api/v1/ws/events";
  if (seen_ > 0) request += "?from_revision=" + std::to_string(seen_ + 1);
  if (seen_ > 0) ++resumed_;
  request += " HTTP/1.1\r\nHost: sim\r\nAuthorization: Bearer " + token_ +
             "\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
             "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
  input_.clear();
  records_.clear();
  is_open_ = false;
  exchange_.follow(
      any_node_(), std::move(request), tape_.between(50ms, 4s),
      [this](const std::string& bytes) { take(bytes); },
      [this](const std::optional<HttpAnswer>&) { rest(); });
}

void EventListener::take(const std::string& bytes) {
  input_ += bytes;
  if (!is_open_) {
    const size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos) return;
    const uint64_t status = number_after(input_, "HTTP/1.1 ");
    if (status == 401) token_.clear();
    if (status != 101) {
      if (status != 401 && status != 503) throw Violation("events", "a WebSocket is answered " + input_);
      return exchange_.stop();
    }
    input_.erase(0, end + 4);
    is_open_ = true;
  }
  while (take_frame()) {
  }
}

// RFC 6455, section 5.2. Servers don't mask, and this one sends no fragments.
bool EventListener::take_frame() {
  if (input_.size() < 2) return false;
  const auto byte = [&](size_t at) { return static_cast<unsigned char>(input_[at]); };
  size_t size = byte(1);
  size_t begin = 2;
  if (size >= 126) {
    const size_t digits = size == 126 ? 2 : 8;
    if (input_.size() < begin + digits) return false;
    size = 0;
    for (; begin < 2 + digits; ++begin) size = size << 8 | byte(begin);
  }
  if (input_.size() < begin + size) return false;
  const unsigned char first = byte(0);
  const std::string payload = input_.substr(begin, size);
  input_.erase(0, begin + size);
  if (first == 0x81) take_message(payload);
  return true;
}

void EventListener::take_message(const std::string& text) {
  // Events may be missing before the next revision.
  if (text.starts_with(R"({"type":"reset")")) {
    records_.clear();
    seen_ = 0;
  }
  if (text.starts_with(R"({"type":"audit")")) {
    const uint64_t revision = number_after(text, "\"revision\":");
    ++received_;
    if (!records_.insert(revision).second || revision <= seen_)
      throw Violation("events", "the audit record " + std::to_string(revision) + " comes again");
  }
  // The message's own revision follows its data.
  if (const uint64_t revision = number_after(text, "},\"revision\":"); revision != 0) check(revision);
}

// All records after the last revision and up to this one have come.
void EventListener::check(uint64_t revision) {
  const uint64_t since = std::exchange(seen_, revision);
  const std::set<uint64_t> got = std::exchange(records_, {});
  if (since == 0) return;
  std::set<uint64_t> wanted;
  const AuditLog::Records& all = tables_().audit();
  for (auto at = all.upper_bound(Index{since}); at != all.end() && at->first.value <= revision; ++at)
    wanted.insert(at->first.value);
  // The audit log may have dropped records meanwhile which the client got.
  if (!std::includes(got.begin(), got.end(), wanted.begin(), wanted.end())) {
    throw Violation("events", "between revisions " + std::to_string(since) + " and " +
                                  std::to_string(revision) + " came " + std::to_string(got.size()) +
                                  " audit records rather than " + std::to_string(wanted.size()));
  }
}

}  // namespace patronus::sim
