// A cluster without clients must not write: no part of a node may propose entries on a timer.
#include <algorithm>

#include "io/services/events/records.h"
#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class StateTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void an_idle_cluster_rests();
};

}  // namespace

std::vector<Trials::Trial> StateTrials::all() {
  return {{"an idle cluster rests", !profile_.courier, [this] { an_idle_cluster_rests(); }}};
}

std::unique_ptr<Trials> state_trials(Examination& shared) { return std::make_unique<StateTrials>(shared); }

void StateTrials::an_idle_cluster_rests() {
  pass(5s);
  const auto applied = [&] { return leader()->node().store().applied().value; };
  const auto open_events = [&] { return events::head_of(leader()->node().store()).open; };
  const auto staged = [&] { return leader()->node().store().staged_requests().count(); };
  const uint64_t before = applied();
  const size_t staged_before = staged();
  // A problem, such as a wrong clock, is recorded some time after it began or ended. That takes one entry
  // each time, and the recorder writes at most once in each of these steps.
  uint64_t recorded = 0;
  for (Duration passed{}; passed < 3s; passed += 100ms) {
    const std::vector<uint64_t> open = open_events();
    pass(100ms);
    if (open_events() != open) ++recorded;
  }
  // Each large request that was abandoned during the faults is dropped by one entry, ten seconds later.
  const uint64_t explained = recorded + (staged_before - std::min(staged(), staged_before));
  const uint64_t after = applied();
  if (after > before + explained + 1)
    fail(std::to_string(after - before - explained) +
         " entries are written within three seconds, though nobody asks");
}

}  // namespace patronus::sim
