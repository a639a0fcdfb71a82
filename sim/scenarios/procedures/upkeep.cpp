// Trials about what nodes do by themselves for sessions and databases: when it is due, and not again and
// again.
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class UpkeepTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void used_sessions_are_noted_once();
  void an_old_state_fills_no_database();

  struct Visitor {
    User user;
    Session session;
    bool comes_back = false;
  };
  void let_them_look_around(const std::vector<Visitor>& visitors);
  bool is_ahead_of_its_checkpoint(const Host& one) const {
    return one.is_up() && one.database().index() > one.node().checkpoint_applied();
  }
  void expect_database(const Host& one, Index revision, Duration patience);
};

}  // namespace

std::vector<Trials::Trial> UpkeepTrials::all() {
  return {
      {"used sessions are noted once", true,
       [this] {
         // A minute of one node costs little.
         Profile profile = calm_profile(1);
         profile.election_timeout = 1s;
         profile.heartbeat_interval = 200ms;
         profile.ceilings = {};
         try_apart(profile, Special{}, &UpkeepTrials::used_sessions_are_noted_once);
       }},
      {"an old state fills no database", profile_.databases && nodes_.size() >= 3,
       [this] { an_old_state_fills_no_database(); }},
  };
}

std::unique_ptr<Trials> upkeep_trials(Examination& shared) { return std::make_unique<UpkeepTrials>(shared); }

void UpkeepTrials::let_them_look_around(const std::vector<Visitor>& visitors) {
  for (const Visitor& one : visitors) {
    if (one.comes_back)
      expect(ask({any(), "GET", "/api/v1/auth/me", one.session.token, "", ""}), 200, "a session in use");
  }
}

// Each session shows when it was used last. That is written once, however often it is used in that minute.
void UpkeepTrials::used_sessions_are_noted_once() {
  const Host& one = *leader();
  std::vector<Visitor> visitors;
  for (uint32_t left = 2 + tape_.choose(4); left > 0; --left) {
    const User user = make_user(one.id(), "viewer");
    visitors.push_back({user, log_in(one.id(), user), tape_.chance(700)});
  }
  visitors.front().comes_back = true;
  pass(limits::kTouchGranularity + 100ms);
  const int64_t since_ms = one.node().cluster_stamp(one.clock()).lease_ms;
  const Index first = one.node().store().applied();
  for (int i = 0; i < 3; ++i) let_them_look_around(visitors);
  pass(2 * limits::kTouchInterval + most_for(4, 4));
  for (const Visitor& visitor : visitors) {
    const auto sessions = one.node().store().accounts().sessions_of(visitor.user.id);
    if (sessions.size() != 1) fail("a user who has logged in once has " + std::to_string(sessions.size()));
    if ((sessions.front().seen_lease_ms >= since_ms) != visitor.comes_back)
      fail(std::string("a session that was ") + (visitor.comes_back ? "" : "not ") +
           "used a moment ago is shown otherwise");
  }
  let_them_look_around(visitors);
  pass(10 * limits::kTouchInterval);
  // One for the first node that starts, one for all others, and perhaps some unrelated ones.
  if (const uint64_t entries = one.node().store().applied().value - first.value; entries > 4)
    fail("some sessions are used, and " + std::to_string(entries) + " entries are written because of that");
}

void UpkeepTrials::expect_database(const Host& one, Index revision, Duration patience) {
  // Simulated databases are sometimes lost, and then filled again.
  const auto has_all = [&] {
    return one.is_up() && one.node().database().is_current() && one.database().index() >= revision;
  };
  if (!within(profile_.by_slowest_clock(patience), has_all))
    fail("the database of " + one.name() + " has entry " + std::to_string(one.database().index().value) +
         ", and not " + std::to_string(revision.value) + " after " + said(patience));
}

// A node that was just started and is isolated doesn't know how old its state is.
void UpkeepTrials::an_old_state_fills_no_database() {
  Host& one = host(one_of(others(leader()->id())));
  std::vector<User> users;
  for (int i = 0; i < 12 && !is_ahead_of_its_checkpoint(one); ++i) {
    users.push_back(make_user(any(), "viewer"));
    for (int waits = 0; waits < 20 && !is_ahead_of_its_checkpoint(one); ++waits) pass(10ms);
  }
  const bool is_ahead = is_ahead_of_its_checkpoint(one);
  if (is_ahead) {
    one.crash(tape_.chance(500));
    for (const HostId other : others(one.id())) {
      network_.cut(one.id(), other);
      network_.cut(other, one.id());
    }
    const uint64_t before = one.database().transactions();
    one.start();
    pass(1s);
    if (one.database().transactions() != before)
      fail(one.name() + " fills its database, and can't know yet whether its state is old");
    network_.heal_all();
  }
  const Index last = leader()->node().store().applied();
  expect_database(one, last, 30s);
  if (tape_.chance(300)) {
    // Even if nothing there has changed, it says how recent it is.
    expect_written(ask(put(any(), "recent", "x")), "a write");
    expect_database(one, last.next(), limits::kProjectionHeartbeat + 5s);
    (void)ask(ask_as_admin(any(), "DELETE", "/api/v1/state/exam/recent"));
  }
  for (const User& user : users) (void)ask(ask_as_admin(any(), "DELETE", "/api/v1/users/" + user.id));
  if (!is_ahead) throw GiveUp{};
}

}  // namespace patronus::sim
