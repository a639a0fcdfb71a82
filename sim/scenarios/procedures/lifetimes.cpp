// A session lasts as long as any node sees it in use. The trial writes sessions with the shortest idle time
// to the log.
#include "core/base/limits.h"
#include "io/base/values/limits.h"
#include "io/protocols/auth/tokens/session_cookie.h"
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
  };

  void a_session_in_use_goes_on();

  // Waits until the session is there.
  Planted plant(const User& user);
  std::optional<patronus::Session> known(const std::string& id) const {
    return leader()->node().store().accounts().session(id);
  }

  SimCrypto crypto_{"the secret of all nodes", 0};  // as in host_options.cpp
  uint64_t planted_ = 0;
};

}  // namespace

std::vector<Trials::Trial> LifetimeTrials::all() {
  return {{"a session in use goes on", true, [this] { a_session_in_use_goes_on(); }}};
}

std::unique_ptr<Trials> lifetime_trials(Examination& shared) {
  return std::make_unique<LifetimeTrials>(shared);
}

LifetimeTrials::Planted LifetimeTrials::plant(const User& user) {
  // Other ids are random, so none of them is the same.
  const std::string number = std::to_string(++planted_);
  const std::string id = "planted" + std::string(14 - number.size(), '0') + number + "A";
  Planted session{id, "patronus_session=" + auth::make_session_cookie(id, crypto_), lease_ms()};
  leader()->submit(AccountOp{OpenSessionOp{id, user.id, 1, in_ms(limits::kSessionIdleMin), in_ms(kLongEnough),
                                           "192.0.2.1", "planted"}});
  for (const Instant limit = events_.now() + 4s; !known(id); pass(1ms)) {
    if (events_.now() >= limit) throw GiveUp{};  // it was lost with a leader
  }
  // A leader that has not met all others since it started has it live by wall time.
  if (known(id)->expires_lease_ms == 0) throw GiveUp{};
  return session;
}

// A user who returns to the dashboard now and then stays logged in.
void LifetimeTrials::a_session_in_use_goes_on() {
  const User user = make_user(any(), "viewer");
  const Planted unused = plant(user);
  const Planted used = plant(user);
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
  for (const HttpAnswer& answer :
       request_everywhere({0, "GET", "/api/v1/auth/me", "", "", with_cookies(unused.cookie)}))
    expect(answer, 401, "a session that wasn't used for too long");
  const std::optional<patronus::Session> session = known(used.id);
  if (!session) fail("a session in use ends");
  const Duration since = std::chrono::milliseconds(lease_ms() - session->seen_lease_ms);
  if (since > limits::kTouchGranularity + 2 * kPause + 8s)
    fail("a session in use counts as unused for " + std::to_string(in_ms(since)) + " ms");
  delete_user(user.id);
}

}  // namespace patronus::sim
