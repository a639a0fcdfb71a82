// Replicas start, hang, die and lose their links while clients write through them.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "io/services/cluster/status/node_status.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr uint32_t kReplicasVoters = 3;

class ReplicaTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void replicas_come_and_go();

  void start_empty(Host& replica);
  void wait_for(const Host& replica);
  void write_during_fault(Host& replica);
  void strike(Host& replica);
  // Until the leader must have forgotten a silent replica.
  Duration silence() const { return (limits::kReplicaSilenceTimeouts + 2) * profile_.election_timeout + 1s; }
  // nullopt if the node has started again meanwhile.
  std::optional<HttpAnswer> answer_of(uint32_t hand);
};

}  // namespace

std::vector<Trials::Trial> ReplicaTrials::all() {
  return {{"replicas come and go", true, [this] {
             Profile profile = calm_profile(kReplicasVoters);
             profile.extras = 2;
             profile.has_replicas = true;
             profile.election_timeout = 300ms;
             profile.heartbeat_interval = 60ms;
             profile.ceilings = {};
             try_apart(profile, Special{}, &ReplicaTrials::replicas_come_and_go);
           }}};
}

std::unique_ptr<Trials> replica_trials(Examination& shared) {
  return std::make_unique<ReplicaTrials>(shared);
}

void ReplicaTrials::start_empty(Host& replica) {
  replica.crash(tape_.chance(500));
  replica.wipe_disk();
  replica.start();
}

void ReplicaTrials::wait_for(const Host& replica) {
  world().wait_until(replica.name() + ", a replica, does not become ready", 40s,
                     [&] { return replica.is_up() && status_of(replica.node(), replica.clock()).ready; });
}

std::optional<HttpAnswer> ReplicaTrials::answer_of(uint32_t hand) {
  try {
    return finish(hand);
  } catch (const GiveUp&) {
    return std::nullopt;
  }
}

void ReplicaTrials::strike(Host& replica) {
  const Duration time = tape_.chance(500) ? silence() : tape_.between(1ms, silence());
  switch (tape_.choose(5)) {
    case 0:
      return start_empty(replica);
    case 1:
      replica.freeze();
      pass(time);
      return replica.thaw();
    case 2:
    case 3:
      for (HostId voter = 0; voter < kReplicasVoters; ++voter) {
        network_.cut(voter, replica.id());
        if (tape_.chance(700)) network_.cut(replica.id(), voter);
      }
      pass(time);
      return network_.heal_all();
    default:
      Host& first = *leader();
      first.crash(tape_.chance(500));
      pass(time / 2);
      return first.start();
  }
}

void ReplicaTrials::write_during_fault(Host& replica) {
  const std::string key = "k" + std::to_string(++users_);
  begin(1, put(replica.id(), key, "v"));
  pass(4 * profile_.latency_max + tape_.between(1ms, 4 * profile_.latency_max + profile_.sync_max + 2ms));
  strike(replica);
  const std::optional<HttpAnswer> answer = answer_of(1);
  world().wait_until_ready();
  expect_one_state();
  const std::optional<KeyView> stored = leader()->node().store().get("exam", key);
  const uint64_t times = stored ? stored->version : 0;
  const bool is_done = answer && answer->status == 201;
  const bool may_be_done = !answer || answer->body.contains(R"("maybe_applied":true)");
  if (answer && !is_done && answer->status != 504) expect(*answer, 503, "a write through a replica");
  if (times > 1 || (!may_be_done && times != (is_done ? 1U : 0U)))
    fail("a write through " + replica.name() + " is done " + std::to_string(times) + " times, and answered " +
         (answer ? answer->body : "never"));
}

void ReplicaTrials::replicas_come_and_go() {
  become_program();
  const Configuration voters = leader()->node().raft().log().configuration();
  const std::vector<Host*> replicas{&world().host(kReplicasVoters), &world().host(kReplicasVoters + 1)};
  const Term term = leader()->node().raft().term();
  nodes_.insert(nodes_.end(), replicas.begin(), replicas.end());
  for (Host* replica : replicas) {
    replica->special().is_replica = true;
    start_empty(*replica);
    // Load balancers send it clients before it is ready. It may start again, with a snapshot.
    begin(1, put(replica->id(), "early", "v"));
    if (const std::optional<HttpAnswer> early = answer_of(1); early && replica->boots() == 1)
      expect_written(*early, "a write through a replica that has just started");
    wait_for(*replica);
  }
  expect_that(leader()->node().raft().term() == term, "replicas cause an election");
  for (uint32_t round = 0; round < 4; ++round) {
    write_during_fault(*replicas[tape_.choose(2)]);
    const std::string value = std::to_string(round);
    (void)insist(put(any(), "r" + value, value), 201, "a write");
    for (const Host* replica : replicas)
      (void)insist(get(replica->id(), "/api/v1/state/exam/r" + value), 200,
                   "a read at a replica after a write");
  }
  nodes_.resize(kReplicasVoters);
  const Incarnation last = replicas[0]->disk().incarnation();
  replicas[0]->crash(true);
  replicas[1]->drain(10ms, [] {});
  world().wait_until("replicas are not forgotten", silence() + 10s,
                     [&] { return nodes_[0]->node().store().replicas().all().empty(); });
  const Node& node = nodes_[0]->node();
  expect_that(node.raft().log().configuration() == voters, "replicas change the configuration");
  expect_that(!node.store().members().was_removed(last), "a replica counts as a removed node");
}

}  // namespace patronus::sim
