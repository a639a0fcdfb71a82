// Trials about how long sessions last. They open sessions that last for seconds instead of hours, by
// writing them to the log.
#include "core/base/limits.h"
#include "io/auth/refresh_token.h"
#include "io/auth/session_cookie.h"
#include "io/config/limits.h"
#include "sim/scenarios/procedures/people.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kLongEnough = 1h;  // no trial takes as long

class LifetimeTrials final : public PeopleTrials {
 public:
  using PeopleTrials::PeopleTrials;
  std::vector<Trial> all() override;

 private:
  // A session that was written to the log.
  struct Planted {
    std::string id;
    std::string cookie;
    int64_t opened_after_ms = 0;  // in lease time
    int64_t opened_before_ms = 0;
  };

  void sessions_end_in_time();
  void a_session_in_use_goes_on();

  std::string new_session_id();
  void submit(const std::string& id, const User& user, Duration idle, Duration life);
  // Also waits until the session is there.
  Planted plant(const User& user, Duration idle, Duration life);
  std::optional<patronus::Session> known(const std::string& id) const {
    return leader()->node().store().accounts().session(id);
  }
  // Refreshes a session that may be unused for so long. Returns when that was, at the earliest.
  int64_t renew(const Planted& session, Duration idle);
  void expect_everywhere(const Planted& session, int status, const char* what);
  // Gives up if there was an election since this term: then less time counts.
  void must_still_be(Term term) const {
    if (leader()->node().raft().term() != term) throw GiveUp{};
  }

  SimCrypto crypto_{"the secret of all nodes", 0};  // as in host_options.cpp
  uint64_t planted_ = 0;
};

}  // namespace

std::vector<Trials::Trial> LifetimeTrials::all() {
  return {
      {"sessions end in time", true, [this] { sessions_end_in_time(); }},
      {"a session in use goes on", true, [this] { a_session_in_use_goes_on(); }},
  };
}

std::unique_ptr<Trials> lifetime_trials(Examination& shared) {
  return std::make_unique<LifetimeTrials>(shared);
}

// Other ids are random, so none of them is the same.
std::string LifetimeTrials::new_session_id() {
  const std::string number = std::to_string(++planted_);
  return "planted" + std::string(14 - number.size(), '0') + number + "A";
}

void LifetimeTrials::submit(const std::string& id, const User& user, Duration idle, Duration life) {
  leader()->submit(
      AccountOp{OpenSessionOp{id, user.id, 1, in_ms(idle), in_ms(life), "192.0.2.1", "planted"}});
}

LifetimeTrials::Planted LifetimeTrials::plant(const User& user, Duration idle, Duration life) {
  const std::string id = new_session_id();
  Planted session{id, "patronus_session=" + auth::make_session_cookie(id, crypto_), lease_ms(), 0};
  submit(id, user, idle, life);
  for (const Instant limit = events_.now() + 4s; !known(id); pass(1ms)) {
    if (events_.now() >= limit) throw GiveUp{};  // it was lost with a leader
  }
  // A leader that has not met all others since it started has it live by wall time.
  if (known(id)->expires_lease_ms == 0) throw GiveUp{};
  session.opened_before_ms = lease_ms();
  return session;
}

int64_t LifetimeTrials::renew(const Planted& session, Duration idle) {
  const int64_t since_ms = lease_ms();
  const std::string cookie = auth::make_refresh_token({session.id, 1}, crypto_);
  const HttpAnswer answer =
      request({any(), "POST", "/api/v1/auth/refresh", "", "", with_cookies("patronus_refresh=" + cookie)});
  if (lease_ms() >= session.opened_after_ms + in_ms(idle)) throw GiveUp{};  // it may have been too late
  expect(answer, 200, "a refresh in time");
  // A leader with a slow disk may learn it last.
  std::optional<patronus::Session> one = known(session.id);
  for (const Instant limit = events_.now() + 4s; one && one->generation != 2;) {
    if (events_.now() >= limit) throw GiveUp{};  // there is another leader
    pass(1ms);
    one = known(session.id);
  }
  if (!one) throw GiveUp{};  // that took too long
  if (one->seen_wall_ms <= one->created_wall_ms && !profile_.time_may_be_corrected())
    fail("a refresh doesn't count as a use of the session");
  return since_ms;
}

void LifetimeTrials::expect_everywhere(const Planted& session, int status, const char* what) {
  for (const HttpAnswer& answer :
       request_everywhere({0, "GET", "/api/v1/auth/me", "", "", with_cookies(session.cookie)}))
    expect(answer, status, what);
}

// One isn't used, and another one has lasted long enough.
void LifetimeTrials::sessions_end_in_time() {
  const Term term = leader()->node().raft().term();
  const User user = make_user(any(), "viewer");
  const Duration brief = tape_.between(2s, 5s);
  const Planted unused = plant(user, brief, kLongEnough);
  const Planted old = plant(user, kLongEnough, brief);
  const Planted other = plant(user, kLongEnough, kLongEnough);
  const Planted renewed = plant(user, brief, kLongEnough);
  pass_until_lease(unused.opened_after_ms + in_ms(brief) * 3 / 4);
  for (const Planted* one : {&unused, &old}) {
    const HttpAnswer answer = request({any(), "GET", "/api/v1/auth/me", "", "", with_cookies(one->cookie)});
    const bool is_early = lease_ms() < one->opened_after_ms + in_ms(brief);
    must_still_be(term);
    if (is_early) expect(answer, 200, "a session before its end");
  }
  const int64_t renewed_ms = renew(renewed, brief);
  pass_until_lease(old.opened_before_ms + in_ms(brief));
  pass_until_known();
  expect_everywhere(old, 401, "a session after the end of its life");
  // The leader ends it, and tries again if another one has taken over meanwhile.
  for (const Instant limit = events_.now() + 2 * limits::kExpiryRetry; known(unused.id);) {
    if (events_.now() >= limit) fail("a session is there long after it was used last");
    pass(20ms);
  }
  const bool has_ended = !known(renewed.id);
  const bool is_early = lease_ms() < renewed_ms + in_ms(brief);
  must_still_be(term);
  if (has_ended && is_early) fail("a session ends that was refreshed a moment ago");
  pass_until_known();
  expect_everywhere(unused, 401, "a session that wasn't used for too long");
  expect_everywhere(other, 200, "a session that lasts longer");
  delete_user(user.id);
}

// A user who returns to the dashboard now and then stays logged in.
void LifetimeTrials::a_session_in_use_goes_on() {
  const User user = make_user(any(), "viewer");
  const Planted unused = plant(user, limits::kSessionIdleMin, kLongEnough);
  const Planted used = plant(user, limits::kSessionIdleMin, kLongEnough);
  const int64_t end_ms = unused.opened_after_ms + in_ms(limits::kSessionIdleMin);
  constexpr Duration kPause = 15s;
  while (lease_ms() < end_ms + in_ms(limits::kSessionIdleMin / 2)) {
    const HttpAnswer me = request({any(), "GET", "/api/v1/auth/me", "", "", with_cookies(used.cookie)});
    expect(me, 200, "a session in use");
    // Another leader's clock may be a little behind.
    const bool is_there = known(unused.id).has_value();
    if (!is_there && lease_ms() < end_ms - 1'000) fail("an unused session ends too early");
    pass(kPause);
  }
  if (known(unused.id)) fail("an unused session goes on");
  const std::optional<patronus::Session> session = known(used.id);
  if (!session) fail("a session in use ends");
  const Duration since = std::chrono::milliseconds(lease_ms() - session->seen_lease_ms);
  if (since > limits::kTouchGranularity + 2 * kPause + 8s)
    fail("a session in use counts as unused for " + std::to_string(in_ms(since)) + " ms");
  delete_user(user.id);
}

}  // namespace patronus::sim
