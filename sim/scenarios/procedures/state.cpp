// A cluster without clients must not write: no part of a node may propose entries on a timer.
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
  const uint64_t before = applied();
  // A problem, such as a wrong clock, is recorded some time after it began or ended. That takes one entry
  // each time, and the recorder writes at most once in each of these steps.
  uint64_t recorded = 0;
  for (Duration passed{}; passed < 3s; passed += 100ms) {
    const std::vector<uint64_t> open = open_events();
    pass(100ms);
    if (open_events() != open) ++recorded;
  }
  const uint64_t after = applied();
  if (after > before + recorded + 1)
    fail(std::to_string(after - before - recorded) +
         " entries are written within three seconds, though nobody asks");
}

}  // namespace patronus::sim
