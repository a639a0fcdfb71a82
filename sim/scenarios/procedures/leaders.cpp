// Trials about leadership: which node leads, how soon another one takes over, and which nodes can't lead.
#include <algorithm>
#include <optional>
#include <tuple>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/raft/leader_record.h"
#include "io/base/json/members.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class LeaderTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  using Strike = std::function<void(Host& leader)>;
  struct Change {
    Duration took{};
    LeaderCause cause = LeaderCause::kStart;
  };

  void a_killed_leader_is_replaced_at_once();
  void a_silent_leader_is_replaced_in_time();
  void a_leader_that_leaves_hands_over();
  void an_operator_moves_leadership();
  void who_can_not_lead_is_told_why();
  void who_comes_back_deposes_nobody();
  void drained_nodes_do_not_lead();
  void when_all_drain_nobody_waits();
  void leadership_goes_where_it_is_wished();

  Change replace_leader(const Strike& strike);
  void expect_changes(LeaderCause cause, Duration least, Duration most, const Strike& strike);
  std::optional<LeaderChange> change_in(Term term) const;
  std::string trouble(Host& one, const Host& first);
  Host& drain_all_but_one(const Host& first);
  void expect_refusal(HostId node, const std::string& target, int status, std::string_view code);
};

}  // namespace

std::vector<Trials::Trial> LeaderTrials::all() {
  const auto apart = [this](void (LeaderTrials::*trial)()) {
    return [this, trial] { try_apart(some_nodes(), Special{}, trial); };
  };
  const auto patiently = [this](void (LeaderTrials::*trial)()) {
    return [this, trial] { try_apart(patient_nodes(), Special{}, trial); };
  };
  return {
      {"a killed leader is replaced at once", true,
       patiently(&LeaderTrials::a_killed_leader_is_replaced_at_once)},
      {"a silent leader is replaced in time", true,
       patiently(&LeaderTrials::a_silent_leader_is_replaced_in_time)},
      {"a leader that leaves hands over", true, apart(&LeaderTrials::a_leader_that_leaves_hands_over)},
      {"an operator moves leadership", true, apart(&LeaderTrials::an_operator_moves_leadership)},
      {"who can't lead is told why", true, apart(&LeaderTrials::who_can_not_lead_is_told_why)},
      {"who comes back deposes nobody", true, apart(&LeaderTrials::who_comes_back_deposes_nobody)},
      {"drained nodes don't lead", true, apart(&LeaderTrials::drained_nodes_do_not_lead)},
      {"when all drain nobody waits", true, apart(&LeaderTrials::when_all_drain_nobody_waits)},
      {"leadership goes where it is wished", true,
       [this] {
         Profile profile = some_nodes();
         // One node is preferred, by little or by much.
         const uint32_t first = tape_.choose(profile.nodes);
         for (uint32_t i = 0; i < profile.nodes; ++i)
           profile.leader_priorities.at(i) = static_cast<uint8_t>(tape_.choose(3) * 49);
         profile.leader_priorities.at(first) =
             static_cast<uint8_t>(limits::kLeaderPriorityMax - tape_.choose(2));
         try_apart(profile, Special{}, &LeaderTrials::leadership_goes_where_it_is_wished);
       }},
  };
}

std::unique_ptr<Trials> leader_trials(Examination& shared) { return std::make_unique<LeaderTrials>(shared); }

std::optional<LeaderChange> LeaderTrials::change_in(Term term) const {
  const Host* first = serving();
  if (first == nullptr) return std::nullopt;
  for (const LeaderChange& change : first->node().store().history().changes) {
    if (change.term == term) return change;
  }
  return std::nullopt;
}

// Ends the leadership of the node that leads, and then the fault.
LeaderTrials::Change LeaderTrials::replace_leader(const Strike& strike) {
  Host& first = *leader();
  const Term before = first.node().raft().term();
  const Instant since = events_.now();
  strike(first);
  const Host& next = next_leader(before);
  const Duration took = events_.now() - since;
  const Term term = next.node().raft().term();
  mend();
  const std::optional<LeaderChange> change = change_in(term);
  if (!change) fail("the history lacks term " + std::to_string(term.value));
  if (change->leader != next.name())
    fail("by the history " + change->leader + " led term " + std::to_string(term.value) + ", which " +
         next.name() + " did");
  // The last sign of life may be a heartbeat older than the strike.
  const auto leaderless = std::chrono::milliseconds(change->leaderless_ms.value_or(UINT32_MAX));
  if (leaderless > took + profile_.heartbeat_interval + 2 * profile_.latency_max + 1ms)
    fail("by the history there was no leader for " + said(leaderless) + ", and it took " + said(took));
  return {took, change->cause};
}

// Two followers may ask for votes at the same moment. Then both must try again, and may forget why. So it is
// enough if some of the changes are as they should be.
void LeaderTrials::expect_changes(LeaderCause cause, Duration least, Duration most, const Strike& strike) {
  constexpr int kTries = 12;
  std::string seen;
  int quick = 0;
  bool is_named = false;
  mend();
  for (int i = 0; i < kTries && (quick < 2 || !is_named); ++i) {
    const Change change = replace_leader(strike);
    if (change.took < least)
      fail("another node leads after " + said(change.took) + ", where it must wait for " + said(least));
    if (change.took <= most) ++quick;
    is_named = is_named || change.cause == cause;
    seen += " " + said(change.took) + " (" + std::string(cause_name(change.cause)) + ")";
  }
  if (quick < 2 || !is_named)
    fail("another node should lead within " + said(most) + " (" + std::string(cause_name(cause)) +
         "), and it took" + seen);
}

// The followers learn from its connections that its process has ended, and need not wait for the timeout.
void LeaderTrials::a_killed_leader_is_replaced_at_once() {
  expect_changes(LeaderCause::kCrash, Duration{0}, profile_.election_timeout / 2,
                 [](Host& first) { first.crash(false); });
}

// After a power failure nothing tells that it is gone, except that it is silent.
void LeaderTrials::a_silent_leader_is_replaced_in_time() {
  const Duration timeout = profile_.election_timeout;
  const Duration window =
      std::clamp<Duration>(timeout / 10, limits::kElectionWindowMin, limits::kElectionWindowMax);
  expect_changes(LeaderCause::kTimeout, timeout - profile_.heartbeat_interval - 2 * profile_.latency_max,
                 timeout + 4 * window + most_for(10, 6), [this](Host& first) {
                   if (tape_.chance(500)) return first.crash(true);
                   first.freeze();
                 });
}

// A node that stops, or that an operator drains, first brings its successor up to date.
void LeaderTrials::a_leader_that_leaves_hands_over() {
  expect_changes(LeaderCause::kDrain, Duration{0}, most_for(16, 8), [this](Host& first) {
    if (tape_.chance(500)) return stop_and_start(first);
    expect(ask(ask_as_admin(first.id(), "POST", "/api/v1/admin/drain")), 200, "draining the leader");
  });
}

void LeaderTrials::an_operator_moves_leadership() {
  int quick = 0;
  for (int i = 0; i < 8 && quick < 3; ++i) {
    mend();
    const Host& first = *leader();
    const Host& wanted = host(one_of(others(first.id())));
    const bool is_named = tape_.chance(500);
    const HostId node = any();
    const Instant since = events_.now();
    const HttpAnswer moved = ask(force_election(node, is_named ? wanted.name() : ""));
    const Duration took = events_.now() - since;
    expect(moved, 200, "moving leadership");
    const picojson::value told = read(moved);
    const std::string next = json::text_of(told, "new_leader");
    if (json::text_of(told, "old_leader") != first.name() ||
        (is_named ? next != wanted.name() : next == first.name()))
      fail("leadership should move from " + first.name() + (is_named ? " to " + wanted.name() : "") +
           ", and the answer is " + moved.body);
    const Host& leads = *leader();
    const Term term = leads.node().raft().term();
    (void)within(most_for(4, 4), [&] { return change_in(term).has_value(); });
    const std::optional<LeaderChange> change = change_in(term);
    if (leads.name() != next || !change || change->leader != next || change->cause != LeaderCause::kForced ||
        json::text_of(told, "term") != std::to_string(term.value))
      fail(leads.name() + " leads, and the answer is " + moved.body);
    // The request and its answer take four messages, which the node doesn't count.
    const auto shown = std::chrono::milliseconds(number_after(moved.body, "\"took_ms\":"));
    if (shown > took || shown + 5 * profile_.latency_max + 2ms < took)
      fail("leadership moves within " + said(took) + ", and the answer is " + moved.body);
    if (took <= most_for(18, 8)) ++quick;
  }
  if (quick < 3) fail("it takes long to move leadership");
}

// The leader knows the reason, and the node that was asked must report it at once.
void LeaderTrials::expect_refusal(HostId node, const std::string& target, int status, std::string_view code) {
  const std::string what = "letting " + (target.empty() ? "anybody else" : target) + " lead";
  const Instant since = events_.now();
  expect_problem(ask(force_election(node, target)), status, code, what);
  if (const Duration took = events_.now() - since; took > most_for(8, 4))
    fail(what + " is refused by " + host(node).name() + " only after " + said(took));
}

void LeaderTrials::who_can_not_lead_is_told_why() {
  mend();
  const Host& first = *leader();
  Host& down = host(one_of(others(first.id())));
  const std::vector<HostId> up = others(down.id());
  down.crash(tape_.chance(500));
  // Until then, the leader may still take it for a moment's silence.
  pass(profile_.election_timeout + 2 * profile_.heartbeat_interval);
  for (const auto& [target, status, code] : {std::tuple{std::string("nobody"), 404, "unknown_node"},
                                             {first.name(), 409, "leads_already"},
                                             {down.name(), 409, "node_unhealthy"}}) {
    for (const HostId node : up) expect_refusal(node, target, status, code);
  }
  if (serving() != &first) fail("a refused request has changed the leader");
}

// Keeps a follower from its work in some way. Returns which.
std::string LeaderTrials::trouble(Host& one, const Host& first) {
  const uint32_t what = tape_.choose(6);
  if (what == 0) {
    one.freeze();
    return one.name() + " stood still";
  }
  if (what == 1) {
    one.crash(tape_.chance(500));
    return one.name() + " was down";
  }
  const bool hears = what == 2;
  const bool is_heard = what == 3;
  const std::vector<HostId> from = what == 5 ? std::vector{first.id()} : others(one.id());
  for (const HostId other : from) {
    if (!hears) network_.cut(other, one.id());
    if (!is_heard) network_.cut(one.id(), other);
  }
  return one.name() + (hears       ? " was not heard"
                       : is_heard  ? " heard nobody"
                       : what == 5 ? " was cut off from the leader"
                                   : " was cut off");
}

// The others hear their leader all the time, so they don't let anybody else replace it.
void LeaderTrials::who_comes_back_deposes_nobody() {
  mend();
  for (int round = 0; round < 2; ++round) {
    const Host& first = *leader();
    const Term term = first.node().raft().term();
    std::vector<HostId> followers = others(first.id());
    std::string what;
    for (size_t left = (nodes_.size() - 1) / 2; left > 0; --left) {
      const HostId one = one_of(followers);
      std::erase(followers, one);
      what += (what.empty() ? "" : ", and ") + trouble(host(one), first);
    }
    pass(tape_.between(profile_.election_timeout / 2, 6 * profile_.election_timeout));
    mend();
    if (const Host* now = serving(); now != &first || now->node().raft().term() != term)
      fail(first.name() + " does not lead term " + std::to_string(term.value) + " any more, because " + what);
  }
}

// Returns the only follower that doesn't drain.
Host& LeaderTrials::drain_all_but_one(const Host& first) {
  const HostId able = one_of(others(first.id()));
  for (const HostId other : others(first.id())) {
    if (other == able) continue;
    expect(ask(ask_as_admin(other, "POST", "/api/v1/admin/drain")), 200, "a drain");
  }
  pass(profile_.heartbeat_interval + most_for(4, 4));  // the leader knows it by now
  return host(able);
}

void LeaderTrials::drained_nodes_do_not_lead() {
  mend();
  Host& first = *leader();
  Host& able = drain_all_but_one(first);
  for (const HostId other : others(first.id())) {
    if (other != able.id())
      expect_problem(ask(force_election(any(), host(other).name())), 409, "node_draining",
                     "letting a drained node lead");
  }
  // No operator names the only node that can.
  const Instant since = events_.now();
  expect(ask(force_election(any())), 200, "moving leadership");
  if (serving() != &able) fail(able.name() + " does not lead, though all other followers drain");
  if (const Duration took = events_.now() - since; took > most_for(18, 8) + limits::kTransferRetry)
    fail("it takes " + said(took) + " until the only node leads that can");
  // A drained node must lead if only its log has the audit record of the transfer.
  pass(most_for(4, 4));
  const Term term = able.node().raft().term();
  able.crash(false);
  if (const Host& next = next_leader(term); &next != &first)
    fail(next.name() + " leads, which drains, and " + first.name() + " could");
  pass(profile_.election_timeout + 2 * profile_.heartbeat_interval);  // the leader is not new any more
  for (const HostId node : others(able.id())) expect_refusal(node, "", 409, "no_successor");
  mend();
}

// Neither does the leader wait for a successor before it stops, nor the others for a node that doesn't drain.
void LeaderTrials::when_all_drain_nobody_waits() {
  mend();
  Host& first = *leader();
  const Term term = first.node().raft().term();
  const Host& able = drain_all_but_one(first);
  expect(ask(ask_as_admin(able.id(), "POST", "/api/v1/admin/drain")), 200, "a drain");
  pass(profile_.heartbeat_interval + most_for(4, 4));
  first.drain(Duration{0}, [] {});
  const Duration patience = limits::kLeavePatience - 1s;
  if (!within(patience, [&] { return !first.is_up(); }))
    fail(first.name() + " does not stop within " + said(patience) + ", though nobody can succeed it");
  const Instant since = events_.now();
  (void)next_leader(term);
  if (const Duration took = events_.now() - since; took > 8 * profile_.election_timeout + 1s)
    fail("nodes that drain need " + said(took) + " until one of them leads, and no other node is there");
  mend();
}

// Even without writes. A node that has just come back gets leadership only after a while, and keeps it.
void LeaderTrials::leadership_goes_where_it_is_wished() {
  const auto wish = [this](const Host& one) { return profile_.leader_priorities.at(one.id()); };
  Host& wanted = **std::max_element(nodes_.begin(), nodes_.end(),
                                    [&](const Host* a, const Host* b) { return wish(*a) < wish(*b); });
  const Duration patience = limits::kTransferPatienceTimeouts * profile_.election_timeout;
  const auto expect_it = [&] {
    // A node that has transferred leadership before waits twice as long the next time.
    const Duration most = 3 * patience + 2 * profile_.election_timeout + 3s;
    if (!within(most, [&] { return serving() == &wanted; }))
      fail(wanted.name() + " has the highest priority, and does not lead after " + said(most));
  };
  expect_it();
  const Term term = wanted.node().raft().term();
  wanted.crash(tape_.chance(500));
  (void)next_leader(term);
  const Instant since = events_.now();
  pass(tape_.between(0ms, profile_.election_timeout));
  wanted.start();
  expect_it();
  if (const Duration led = events_.now() - since; led < patience - most_for(8, 8))
    fail("a leader hands over after " + said(led) + " because of priorities, not after " + said(patience));
  const Term last = wanted.node().raft().term();
  pass(patience + profile_.election_timeout);
  if (serving() != &wanted || wanted.node().raft().term() != last)
    fail("leadership does not stay with " + wanted.name() + ", which has the highest priority");
}

}  // namespace patronus::sim
