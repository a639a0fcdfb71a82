#include "sim/scenarios/procedures/examiner.h"

#include <utility>

namespace patronus::sim {

#define GROUP(make) std::unique_ptr<Trials> make(Examination& shared);
#include "groups.inc"
#undef GROUP

Examiner::Examiner(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
                   Examination::World world)
    : shared_{.profile = profile,
              .events = events,
              .tape = tape.track("examiner"),
              .network = network,
              .trace = trace,
              .world = std::move(world)} {
  for (uint32_t i = 0; i < kExaminerHands; ++i)
    shared_.hands.push_back(std::make_unique<Exchange>(kExaminerHost + i, events, network));
  shared_.answers.resize(kExaminerHands);
  shared_.waits.resize(kExaminerHands);
  shared_.asked.resize(kExaminerHands);
#define GROUP(make) groups_.push_back(make(shared_));
#include "groups.inc"
#undef GROUP
}

std::vector<Trials::Trial> Examiner::draw() {
  std::vector<Trials::Trial> possible;
  std::vector<Trials::Trial> drawn;
  for (const auto& group : groups_) {
    for (Trials::Trial& trial : group->all()) {
      counts_.try_emplace(trial.name);
      const bool is_wanted = std::string_view(trial.name).find(wanted_trial) != std::string_view::npos;
      if (trial.is_possible && is_wanted) possible.push_back(std::move(trial));
    }
  }
  for (uint32_t left = shared_.profile.trials; left > 0 && !possible.empty(); --left) {
    const auto at = possible.begin() + shared_.tape.choose(static_cast<uint32_t>(possible.size()));
    drawn.push_back(std::move(*at));
    possible.erase(at);
  }
  return drawn;
}

void Examiner::examine() {
  shared_.world.wait_until_ready();  // a machine may have joined a moment ago
  shared_.nodes = shared_.world.nodes();
  if (shared_.nodes.empty()) return;
  for (const Trials::Trial& trial : draw()) run(trial);
}

void Examiner::run(const Trials::Trial& trial) {
  shared_.trial = trial.name;
  shared_.trace.line(shared_.events.now(), "examiner", std::string("tries: ") + trial.name);
  try {
    groups_.front()->become_admin();
    trial.run();
    ++counts_[trial.name].done;
  } catch (const Trials::GiveUp&) {
    ++counts_[trial.name].given_up;
    shared_.trace.line(shared_.events.now(), "examiner", "gives up");
  }
  shared_.network.heal_all();
  shared_.network.speed_up_all();
  for (Host* one : shared_.nodes) {
    one->heal();
    one->start();
    one->take_in_again();
  }
  shared_.world.wait_until_ready();
}

}  // namespace patronus::sim
