#include "sim/workload/courier.h"

#include <algorithm>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kCourierPatience = 6s;  // longer than a node takes to answer 503
constexpr const char* kPath = "/api/v1/state/courier/letter";

}  // namespace

Courier::Courier(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace)
    : profile_(profile), events_(events), tape_(tape.track("courier")), trace_(trace) {
  for (HostId node = 0; node < profile.nodes; ++node) nodes_.push_back(node);
  for (uint32_t i = 0; i < exchanges_.size(); ++i)
    exchanges_[i] = std::make_unique<Exchange>(kCourierHost + i, events, network);
}

void Courier::start() {
  if (!profile_.courier) return;
  rest();
}

void Courier::expect_the_best(std::vector<HostId> nodes) {
  nodes_ = std::move(nodes);
  is_fair_ = true;
  finishing_ = false;
  if (profile_.courier && !is_busy_) rest();
}

void Courier::rest() {
  is_busy_ = false;
  if (finishing_) return;
  is_busy_ = true;
  events_.after(tape_.pause(1ms, is_fair_ ? Duration{8ms} : 2 * profile_.think_max), [this] { act(); });
}

void Courier::act() {
  if (finishing_) return rest();
  if (token_.empty()) return log_in();
  write();
}

void Courier::log_in() {
  exchange(0).ask(node(), login_request(), kCourierPatience, [this](const std::optional<HttpAnswer>& answer) {
    if (answer && answer->status == 200) token_ = text_between(answer->body, "\"access_token\":\"", "\"");
    events_.after(token_.empty() ? 300ms : 1ms, [this] { rest(); });
  });
}

bool Courier::is_answer(const std::optional<HttpAnswer>& answer, bool was_fair) {
  if (answer && must_refresh(profile_, *answer)) {
    token_.clear();
    return false;
  }
  if (answer && answer->status == 401) throw Violation("sessions", "the courier is refused: " + answer->body);
  if (answer && answer->status < 429) return true;
  if (is_fair_ && was_fair) {
    throw Violation("fair weather", "nothing is wrong any more, and a request is answered " +
                                        (answer ? std::to_string(answer->status) + " " + answer->body
                                                : std::string("not at all")));
  }
  return false;
}

// Conditional on the revision seen last, since an earlier write without an answer may still be applied.
void Courier::write() {
  const uint64_t number = ++asked_;
  const std::string body = R"({"compare":[{"key":"letter","target":"mod_revision","op":"=","value":)" +
                           std::to_string(revision_) +
                           R"(}],"then":[{"op":"put","key":"letter","value":"letter )" +
                           std::to_string(number) + " " + std::string(tape_.choose(600), 'x') + "\"}]}";
  exchange(0).ask(
      node(), json_post("/api/v1/state/courier/batch", "Authorization: Bearer " + token_ + "\r\n", body),
      kCourierPatience,
      [this, number, was_fair = is_fair_, since = events_.now()](const std::optional<HttpAnswer>& answer) {
        if (!is_answer(answer, was_fair) || answer->status == 409) return look();
        if (answer->status != 200)
          throw Violation("courier",
                          "a write is answered " + std::to_string(answer->status) + " " + answer->body);
        if (was_fair && is_fair_) waits_.push_back(events_.now() - since);
        confirmed_ = number;
        revision_ = number_after(answer->body, "\"revision\":");
        read();
      });
}

// Reads the key after a write whose result is unknown.
void Courier::look() {
  if (token_.empty()) return rest();
  exchange(0).ask(node(), request(), kCourierPatience,
                  [this, least = confirmed_, was_fair = is_fair_](const std::optional<HttpAnswer>& answer) {
                    judge(answer, least, was_fair);
                    if (answer && answer->status == 200) {
                      confirmed_ = std::max(confirmed_, number_after(answer->body, "letter "));
                      revision_ = number_after(answer->headers, "ETag: \"");
                    }
                    rest();
                  });
}

std::string Courier::request() const {
  return std::string("GET ") + kPath + " HTTP/1.1\r\nHost: sim\r\nAuthorization: Bearer " + token_ +
         "\r\n\r\n";
}

// Reads at several nodes at once. None may return less than what was confirmed, not even a former leader.
void Courier::read() {
  reading_ = kCourierReaders;
  const size_t first = turn_;
  for (uint32_t i = 0; i < kCourierReaders; ++i) {
    exchange(1 + i).ask(
        nodes_[(first + i) % nodes_.size()],
        std::string("GET ") + kPath + " HTTP/1.1\r\nHost: sim\r\nAuthorization: Bearer " + token_ +
            "\r\n\r\n",
        kCourierPatience,
        [this, least = confirmed_, was_fair = is_fair_](const std::optional<HttpAnswer>& answer) {
          judge(answer, least, was_fair);
          if (--reading_ == 0) rest();
        });
  }
}

void Courier::judge(const std::optional<HttpAnswer>& answer, uint64_t least, bool was_fair) {
  if (!is_answer(answer, was_fair)) return;
  const uint64_t seen = answer->status == 200 ? number_after(answer->body, "letter ") : 0;
  if (seen < least || seen > asked_) {
    throw Violation("courier", "letter " + std::to_string(least) +
                                   " was confirmed before a read that shows " + std::to_string(seen) + ": " +
                                   std::to_string(answer->status));
  }
}

}  // namespace patronus::sim
