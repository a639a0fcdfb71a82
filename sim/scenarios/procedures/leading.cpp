#include "sim/scenarios/procedures/leading.h"

#include <algorithm>
#include <variant>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/node/peers/limits.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Profile LeadingTrials::patient_nodes() {
  Profile profile = calm_profile(3);
  profile.election_timeout = 1s;
  profile.heartbeat_interval = 200ms;
  return profile;
}

Host* LeadingTrials::serving() const {
  Host* found = nullptr;
  for (Host* one : nodes_) {
    if (!one->is_up() || one->is_frozen()) continue;
    const Raft& raft = one->node().raft();
    const auto* role = std::get_if<Leader>(&raft.role());
    const bool serves = role != nullptr && !role->transfer && raft.commit() >= role->first_index;
    if (serves && (found == nullptr || found->node().raft().term() < raft.term())) found = one;
  }
  return found;
}

Host& LeadingTrials::next_leader(Term before) {
  const auto is_there = [&] { return serving() != nullptr && serving()->node().raft().term() > before; };
  const Duration patience = 20 * profile_.election_timeout + 5s;
  if (!within(patience, is_there))
    fail("no node leads a later term than " + std::to_string(before.value) + " within " + said(patience));
  return *serving();
}

void LeadingTrials::have_lead(const Host& one) {
  if (serving() != &one) expect(ask(force_election(one.id(), one.name())), 200, "moving leadership");
  if (!within(profile_.election_timeout, [&] { return serving() == &one; }))
    fail(one.name() + " does not lead, as an operator wanted");
}

void LeadingTrials::stop_and_start(Host& one) {
  Host* const stopped = &one;
  one.drain(Duration{0}, [this, stopped] { events_.after(1ms, [stopped] { stopped->start(); }); });
}

void LeadingTrials::mend() {
  // A dial that was under way when the partition began ends only after its timeout.
  const Duration dial = network_.has_cuts() ? limits::kDialTimeout : Duration{0};
  network_.heal_all();
  network_.speed_up_all();
  for (Host* one : nodes_) {
    one->heal();
    one->thaw();
    one->start();
    one->take_in_again();
  }
  wait_until_ready();
  pass(dial + limits::kRedialDelayMax + 100ms);
  wait_until_ready();
}

bool LeadingTrials::within(Duration patience, const std::function<bool()>& holds) {
  const Instant limit = events_.now() + patience;
  while (!holds()) {
    if (events_.now() >= limit) return false;
    pass(1ms);
  }
  return true;
}

void LeadingTrials::expect_truth(const std::function<std::string()>& wrong) {
  const Duration patience = 4 * profile_.election_timeout + 2 * limits::kNodeReportInterval + 1s;
  std::string last;
  const bool is_true = within(patience, [&] {
    last = wrong();
    if (!last.empty()) pass(profile_.heartbeat_interval);
    return last.empty();
  });
  if (!is_true) fail(last);
}

Duration LeadingTrials::slow_above() const {
  return std::clamp<Duration>(profile_.election_timeout / 10, limits::kSlowDiskMin, limits::kSlowDiskMax);
}

}  // namespace patronus::sim
