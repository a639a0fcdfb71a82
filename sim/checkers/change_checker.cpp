#include "sim/checkers/change_checker.h"

#include <algorithm>

#include "core/node/member_reports.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kSteadyTime = 500ms;

bool had(const Configuration& configuration, const Member& member, MemberState state) {
  const Member* found = configuration.find(member.id);
  return found != nullptr && found->incarnation == member.incarnation && found->state == state;
}

}  // namespace

void ChangeChecker::after_step(const Host& host) {
  const Raft& raft = host.node().raft();
  const Configuration& next = raft.log().configuration();
  if (!raft.is_leader() || next.empty()) {
    led_.erase(host.id());
    return;
  }
  Led& led = led_[host.id()];
  const bool is_new = led.boots != host.boots() || led.term != raft.term();
  const Index index = raft.log().configuration_index();
  if (is_new) led = Led{host.boots(), raft.term(), Index{}, {}, {}};
  if (led.index == index) return;
  if (!is_new) {
    votes_for_the_steady(host, led, next);
    majority_is_heard(host, led.configuration, next);
  }
  std::map<NodeId, Instant> learners;
  for (const Member& member : next.members) {
    if (member.state != MemberState::kLearner) continue;
    const auto known = led.learners.find(member.id);
    const bool stays = known != led.learners.end() && had(led.configuration, member, MemberState::kLearner);
    learners[member.id] = stays ? known->second : host.clock().mono;
  }
  led.learners = std::move(learners);
  led.index = index;
  led.configuration = next;
}

void ChangeChecker::votes_for_the_steady(const Host& host, const Led& before,
                                         const Configuration& next) const {
  for (const Member& member : next.members) {
    if (member.state != MemberState::kJoining || had(before.configuration, member, MemberState::kJoining))
      continue;
    const auto since = before.learners.find(member.id);
    if (since == before.learners.end())
      throw Violation("promotion", host.name() + " gives " + member.id + ", which was no learner, a vote");
    has_caught_up(host, member, before.index);
    const bool raises_majority = before.configuration.voters() % 2 == 1;
    if (raises_majority &&
        host.clock().mono - since->second < std::min<Duration>(profile_.election_timeout, kSteadyTime))
      throw Violation("promotion",
                      host.name() + " gives " + member.id + " a vote before it has proved steady");
  }
}

// The learner's disk must have the configuration that was in force, and so everything that was committed
// before it.
void ChangeChecker::has_caught_up(const Host& leader, const Member& learner, Index added) const {
  for (const auto& host : hosts_) {
    if (host->name() != learner.id || host->disk().incarnation() != learner.incarnation) continue;
    // The leader learns only from the learner's next process that its disk was rolled back.
    if (host->disk().is_rolled_back()) continue;
    if (host->disk().durable_terms().size() < added.value)
      throw Violation("promotion", leader.name() + " gives " + learner.id + " a vote, which has " +
                                       std::to_string(host->disk().durable_terms().size()) + " entries of " +
                                       std::to_string(added.value));
  }
}

void ChangeChecker::majority_is_heard(const Host& host, const Configuration& before,
                                      const Configuration& next) {
  const auto leaving = std::ranges::find_if(next.members, [&](const Member& member) {
    return member.state == MemberState::kLeaving && !had(before, member, MemberState::kLeaving);
  });
  if (leaving == next.members.end()) return;
  const std::map<NodeId, MemberHealth> health = member_health(host.node().raft(), host.clock());
  // A voter that is down can't stand in for one whose disk is full, so it may be removed meanwhile.
  const auto gone = health.find(leaving->id);
  const bool needs_room = gone == health.end() || !gone->second.silent;
  size_t stay = 0;
  size_t heard = 0;
  for (const Member& member : next.members) {
    // A voter that joins in the same step counts as heard, since only learners that are heard are promoted.
    if (!votes_in(Half::kIncoming, member.state)) continue;
    ++stay;
    const auto known = health.find(member.id);
    if (known != health.end() && known->second.healthy && (known->second.has_room || !needs_room)) ++heard;
  }
  if (2 * heard <= stay) {
    throw Violation("removal guard", host.name() + " takes a voter out and has " + std::to_string(heard) +
                                         " of the " + std::to_string(stay) + " that stay: " + describe(next));
  }
}

}  // namespace patronus::sim
