// A cluster without clients must not write: no part of a node may propose entries on a timer.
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
  const uint64_t before = leader()->node().raft().commit().value;
  pass(3s);
  const uint64_t after = leader()->node().raft().commit().value;
  if (after > before + 1)
    fail(std::to_string(after - before) + " entries are written within three seconds, though nobody asks");
}

}  // namespace patronus::sim
