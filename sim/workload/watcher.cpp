#include "sim/workload/watcher.h"

#include <charconv>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Watcher::Watcher(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
                 ChangesIn committed)
    : profile_(profile),
      events_(events),
      tape_(tape.track("watcher")),
      any_node_(tape_, profile.nodes),
      trace_(trace),
      committed_(std::move(committed)),
      exchange_(kWatcherHost, events, network) {}

void Watcher::start() {
  if (profile_.watches) rest();
}

void Watcher::rest() {
  events_.after(tape_.pause(1ms, 300ms), [this] {
    if (finishing_) return;
    if (token_.empty()) return log_in();
    watch();
  });
}

void Watcher::log_in() {
  exchange_.ask(any_node_(), login_request(), 6s, [this](const std::optional<HttpAnswer>& answer) {
    if (answer && answer->status == 200) token_ = text_between(answer->body, "\"access_token\":\"", "\"");
    events_.after(300ms, [this] { rest(); });
  });
}

void Watcher::watch() {
  std::string headers = "Authorization: Bearer " + token_ + "\r\n";
  if (seen_ > 0) headers += "Last-Event-ID: " + std::to_string(seen_) + "\r\n";
  // The second watch sees a part of what the first one does, which must not come twice.
  const std::string request =
      tape_.chance(300) ? json_post("/api/v1/state/watch", headers,
                                    R"({"watches":[{"namespace":"sim"},{"namespace":"sim","prefix":"k"}]})")
                        : "GET /api/v1/state/sim/watch HTTP/1.1\r\nHost: sim\r\n" + headers + "\r\n";
  if (seen_ > 0) ++resumed_;
  input_.clear();
  text_.clear();
  changes_.clear();
  is_open_ = false;
  exchange_.follow(
      any_node_(), request, tape_.between(50ms, 4s), [this](const std::string& bytes) { take(bytes); },
      [this](const std::optional<HttpAnswer>&) { rest(); });
}

void Watcher::take(const std::string& bytes) {
  input_ += bytes;
  if (!is_open_) {
    const size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos) return;
    if (!input_.starts_with("HTTP/1.1 200 ")) return refused(input_);
    input_.erase(0, end + 4);
    is_open_ = true;
  }
  while (take_chunk()) {
  }
  for (size_t end = text_.find("\n\n"); end != std::string::npos; end = text_.find("\n\n")) {
    const std::string event = text_.substr(0, end + 1);
    text_.erase(0, end + 2);
    take_event(event);
  }
}

// RFC 9112, section 7.1.
bool Watcher::take_chunk() {
  const size_t line = input_.find("\r\n");
  if (line == std::string::npos) return false;
  size_t size = 0;
  std::from_chars(input_.data(), input_.data() + line, size, 16);
  if (size == 0 || input_.size() < line + 2 + size + 2) return false;
  text_ += input_.substr(line + 2, size);
  input_.erase(0, line + 2 + size + 2);
  return true;
}

void Watcher::take_event(const std::string& event) {
  const bool is_put = event.find("event: put\n") != std::string::npos;
  if (is_put || event.find("event: delete\n") != std::string::npos) {
    ++received_;
    const std::string key = text_between(event, "\"key\":\"", "\"");
    const uint64_t revision = number_after(event, "\"mod_revision\":");
    if (revision <= seen_ || (!changes_.empty() && revision < changes_.rbegin()->first))
      throw Violation("watch",
                      "revision " + std::to_string(revision) + " of key " + key + " comes late or twice");
    changes_[revision][key] = is_put;
  }
  if (event.find("\nid: ") != std::string::npos) check(number_after(event, "\nid: "));
}

// All changes between the last event that had an id and this one.
void Watcher::check(uint64_t revision) {
  const uint64_t since = std::exchange(seen_, revision);
  const std::map<uint64_t, Changes> got = std::exchange(changes_, {});
  if (since == 0) return;
  if (revision < since)
    throw Violation("watch",
                    "revision " + std::to_string(revision) + " comes after " + std::to_string(since));
  std::map<uint64_t, Changes> wanted;
  const auto& committed = committed_();
  for (auto at = committed.upper_bound(since); at != committed.end() && at->first <= revision; ++at) {
    if (!at->second)
      throw Violation("watch", "changes lead past a restore at revision " + std::to_string(at->first));
    if (!at->second->empty()) wanted[at->first] = *at->second;
  }
  if (got != wanted) {
    throw Violation("watch", "between revisions " + std::to_string(since) + " and " +
                                 std::to_string(revision) + " came " + std::to_string(got.size()) +
                                 " revisions rather than " + std::to_string(wanted.size()));
  }
}

void Watcher::refused(const std::string& head) {
  const uint64_t status = number_after(head, "HTTP/1.1 ");
  if (status == 401) token_.clear();
  if (status == 410) {
    if (trace_.keeps())
      trace_.line(events_.now(), "watcher",
                  "must begin again: changes since revision " + std::to_string(seen_) + " are compacted");
    seen_ = 0;
  }
  if (status != 401 && status != 410 && status != 503) throw Violation("watch", "is answered " + head);
  exchange_.stop();
}

}  // namespace patronus::sim
