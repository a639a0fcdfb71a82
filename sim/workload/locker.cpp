#include "sim/workload/locker.h"

#include <algorithm>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr uint32_t kWaitSecondsMax = 3;
constexpr Duration kLockerPatience = 9s;  // longer than the longest wait and the time until a 503
constexpr uint32_t kLockerLocks = 2;
constexpr Duration kRoundingTime = 2ms;  // lease time has milliseconds

// The answer says nothing about the request's result, or only that it may be repeated.
bool is_for_now(const HttpAnswer& answer) { return answer.status >= 500 || answer.status == 429; }

}  // namespace

Locker::Locker(uint32_t number, const Profile& profile, Events& events, Tape& tape, Network& network,
               Trace& trace, LockChecker& checker)
    : number_(number),
      profile_(profile),
      events_(events),
      tape_(tape.track("locker-" + std::to_string(number + 1))),
      any_node_(tape_, profile.nodes + profile.extras),
      trace_(trace),
      checker_(checker),
      exchange_(kLockerHost + number, events, network) {}

void Locker::tell(const std::string& text) const {
  if (trace_.keeps()) trace_.line(events_.now(), "lock client " + std::to_string(number_ + 1), text);
}

void Locker::violate(const std::string& what, const HttpAnswer& answer) const {
  throw Violation("locks", "lock client " + std::to_string(number_ + 1) + " " + what + " and is answered " +
                               std::to_string(answer.status) + " " + answer.body);
}

// A request that was lost during the faults would wait for its timeout, so it is sent again.
void Locker::stay() {
  stage_ = Stage::kStaying;
  any_node_.take_turns();
  if (request_.waits && !exchange_.idle()) exchange_.stop();
}

void Locker::finish() {
  stage_ = Stage::kFinishing;
  any_node_.take_turns();
  if (fencing_ != 0 && then_) pause_until(events_.now(), std::exchange(then_, nullptr));
}

void Locker::pause_until(Instant end, std::function<void()> next) {
  then_ = std::move(next);
  events_.at(end, [this, pause = ++pause_] {
    if (pause == pause_ && then_) std::exchange(then_, nullptr)();
  });
}

void Locker::rest() {
  lease_.clear();
  until_ = Instant{};
  fencing_ = 0;
  is_busy_ = false;
  if (stage_ != Stage::kWorking) return;
  pause_until(events_.now() + tape_.pause(50ms, 1200ms + 2 * profile_.think_max), [this] {
    if (stage_ == Stage::kWorking) begin();
  });
}

void Locker::begin() {
  is_busy_ = true;
  lock_ = "job" + std::to_string(tape_.choose(4) == 3 ? kLockerLocks : 1);
  ttl_s_ = 1 + tape_.choose(kLockerTtlMax / 1s);
  if (tape_.chance(200)) return ask();
  grant();
}

void Locker::send(Request request) {
  request_ = std::move(request);
  attempts_ = 0;
  attempt();
}

void Locker::attempt() {
  if (token_.empty()) return log_in();
  ++attempts_;
  sent_ = events_.now();
  const HostId node = any_node_();
  if (request_.waits) checker_.waits("sim/" + lock_, number_, lease_, node, sent_);
  std::string text = request_.method + " " + request_.path +
                     " HTTP/1.1\r\nHost: sim\r\nAuthorization: Bearer " + token_ + "\r\n";
  if (!request_.body.empty()) text += "Content-Type: application/json\r\n";
  if (request_.method != "DELETE") text += "Content-Length: " + std::to_string(request_.body.size()) + "\r\n";
  exchange_.ask(node, text + "\r\n" + request_.body, request_.patience,
                [this](const std::optional<HttpAnswer>& answer) {
                  checker_.waits_no_more(number_);
                  if (answer && must_refresh(profile_, *answer)) {
                    token_.clear();
                  } else if (answer && answer->status == 401) {
                    throw Violation("sessions", "a client of locks is refused: " + answer->body);
                  } else if (answer && answer->status == 507 && profile_.fills_quota &&
                             stage_ == Stage::kFinishing && fencing_ == 0) {
                    tell("gives up, since the state stays full");
                    checker_.leaves(lock_, number_);
                    return rest();
                  } else if (answer && !is_for_now(*answer)) {
                    return std::exchange(request_.next, nullptr)(*answer);
                  }
                  tell("tries again, since it " +
                       (answer ? "was answered " + std::to_string(answer->status) : "got no answer"));
                  request_.patience = kLockerPatience;
                  events_.after(tape_.pause(20ms, kLockerPauseMax), [this] { attempt(); });
                });
}

void Locker::log_in() {
  exchange_.ask(any_node_(), login_request(), kLockerPatience,
                [this](const std::optional<HttpAnswer>& answer) {
                  if (answer && answer->status == 200)
                    token_ = text_between(answer->body, "\"access_token\":\"", "\"");
                  events_.after(token_.empty() ? 300ms : 1ms, [this] { attempt(); });
                });
}

void Locker::renewed() {
  const Duration ttl = std::chrono::seconds(ttl_s_);
  const Duration by_fastest_clock = ttl - (profile_.by_slowest_clock(ttl) - ttl) - kRoundingTime;
  until_ = std::max(until_, sent_ + by_fastest_clock);
}

void Locker::lost(const HttpAnswer& answer) {
  if (knows_lease()) violate("keeps its lease", answer);
  ++lost_;
  tell("has lost its lease");
  checker_.leaves(lock_, number_);
  rest();
}

void Locker::grant() {
  send({"POST", "/api/v1/leases", R"({"ttl_seconds":)" + std::to_string(ttl_s_) + "}", kLockerPatience,
        [this](const HttpAnswer& answer) {
          if (answer.status == 404) return lost(answer);  // it has ended meanwhile
          if (answer.status != 201) violate("creates a lease", answer);
          lease_ = text_between(answer.body, "\"id\":\"", "\"");
          renewed();
          ask();
        }});
}

// A client that waits long enough keeps its place in the queue if it asks again soon. One that doesn't wait
// at all has none. Some lose patience once, and ask another node.
void Locker::ask() {
  const uint32_t wait_s = stage_ == Stage::kWorking ? tape_.choose(kWaitSecondsMax + 1) : kWaitSecondsMax;
  const bool leaves_early = stage_ == Stage::kWorking && tape_.chance(150);
  const Duration patience = leaves_early ? tape_.pause(30ms, 1s) : kLockerPatience;
  const std::string lease =
      lease_.empty() ? R"("ttl_seconds":)" + std::to_string(ttl_s_) : R"("lease":")" + lease_ + "\"";
  tell("asks for " + lock_);
  send({"POST", lock_path(), "{" + lease + R"(,"wait_seconds":)" + std::to_string(wait_s) + "}", patience,
        [this](const HttpAnswer& answer) { asked(answer); }, wait_s > 0});
}

void Locker::asked(const HttpAnswer& answer) {
  if (answer.status == 404 && !lease_.empty()) return lost(answer);
  if (answer.status == 409) {
    if (stage_ == Stage::kWorking && tape_.chance(100)) return end_lease();
    return pause_until(events_.now() + tape_.pause(20ms, kLockerPauseMax), [this] { ask(); });
  }
  if (answer.status != 200) violate("asks for " + lock_, answer);
  ++acquired_;
  fencing_ = number_after(answer.body, "\"fencing_token\":");
  lease_ = text_between(answer.body, "\"lease\":\"", "\"");
  steps_ = tape_.choose(3);
  tell("holds " + lock_ + " with token " + std::to_string(fencing_));
  renewed();
  checker_.holds(lock_, number_, {lease_, fencing_, until_}, events_.now());
  // The lease may have been renewed long ago, if the client has waited.
  if (!knows_lease()) return renew();
  hold();
}

void Locker::hold() {
  if (stage_ == Stage::kFinishing) return let_go();
  const Duration left = until_ - events_.now();
  const Duration pause = stage_ == Stage::kWorking ? tape_.pause(5ms, 200ms) : left / 2;
  pause_until(events_.now() + std::min<Duration>(pause, left / 2), [this] { work(); });
}

void Locker::work() {
  if (stage_ == Stage::kFinishing) return let_go();
  if (stage_ == Stage::kStaying) return renew();
  if (steps_ == 0) return let_go();
  --steps_;
  if (until_ - events_.now() < std::chrono::seconds(ttl_s_) / 2 || tape_.chance(300)) return renew();
  write([this] { hold(); });
}

// Either request renews the lease. The second one also says whether the client still holds the lock.
void Locker::renew() {
  const bool by_lock = tape_.chance(500);
  const std::string path = by_lock ? lock_path() : "/api/v1/leases/" + lease_;
  const std::string body = by_lock ? R"({"lease":")" + lease_ + R"(","wait_seconds":0})" : "";
  send({"POST", path, body, kLockerPatience, [this, by_lock](const HttpAnswer& answer) {
          if (answer.status == 404) return lost(answer);
          if (answer.status != 200) violate("renews its lease", answer);
          if (by_lock && number_after(answer.body, "\"fencing_token\":") != fencing_)
            violate("holds " + lock_ + " with token " + std::to_string(fencing_), answer);
          renewed();
          checker_.holds(lock_, number_, {lease_, fencing_, until_}, events_.now());
          if (!knows_lease()) return renew();
          hold();
        }});
}

// Also by a client that has lost the lock. Then it must be refused once there is another holder.
void Locker::write(const std::function<void()>& next) {
  const std::string path =
      "/api/v1/state/locked/" + lock_ + "?lock=sim/" + lock_ + "&fencing_token=" + std::to_string(fencing_);
  send({"PUT", path, std::to_string(fencing_), kLockerPatience,
        [this, next, newest = checker_.newest(lock_)](const HttpAnswer& answer) {
          if (answer.status == 412) return lost(answer);
          if (answer.status != 200 && answer.status != 201) violate("writes with " + lock_, answer);
          checker_.wrote(lock_, fencing_, number_after(answer.body, "\"mod_revision\":"), newest);
          next();
        }});
}

void Locker::let_go() {
  switch (tape_.choose(8)) {
    case 5:
      return end_lease();
    case 6:
      tell("dies");
      checker_.leaves(lock_, number_);
      return rest();
    case 7:
      return stage_ == Stage::kWorking ? hang() : release();
    default:
      return release();
  }
}

void Locker::release() {
  tell("releases " + lock_);
  checker_.leaves(lock_, number_);
  send({"DELETE", lock_path() + "?fencing_token=" + std::to_string(fencing_), "", kLockerPatience,
        [this](const HttpAnswer& answer) {
          // A release that is repeated may have been done the first time.
          if (answer.status == 404 && attempts_ == 1) return lost(answer);
          if (answer.status != 204 && answer.status != 404) violate("releases " + lock_, answer);
          rest();
        }});
}

void Locker::end_lease() {
  if (lease_.empty()) return rest();
  tell("ends its lease");
  checker_.leaves(lock_, number_);
  send({"DELETE", "/api/v1/leases/" + lease_, "", kLockerPatience, [this](const HttpAnswer& answer) {
          if (answer.status == 404 && attempts_ == 1) return lost(answer);
          if (answer.status != 204 && answer.status != 404) violate("ends its lease", answer);
          rest();
        }});
}

// It doesn't notice that its lease ends meanwhile.
void Locker::hang() {
  tell("hangs");
  pause_until(until_ + tape_.pause(1ms, 600ms), [this] { write([this] { let_go(); }); });
}

}  // namespace patronus::sim
