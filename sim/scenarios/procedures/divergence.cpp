// Trials in which the state of one node differs, since a value in its checkpoint was changed and got valid
// checksums.
#include "core/node/limits.h"
#include "core/node/message.h"
#include "core/node/state_transfer.h"
#include "core/state/members/divergences.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kTrueValue = "true value";

class DivergenceTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void a_differing_node_is_rebuilt();
  void a_copied_state_decides_nothing();

  Profile drawn_profile();
  // From now on, the node gets no messages of this kind.
  void hold_back(HostId node, const MessageBody& like);
  // Returns when the node has noticed that its state differs from another one's.
  void forge(Host& wrong);
  // For a comparison and for what follows from it.
  Duration patience() const { return 3 * profile_.comparison_interval + 6 * profile_.election_timeout + 20s; }
};

}  // namespace

std::vector<Trials::Trial> DivergenceTrials::all() {
  return {
      {"a differing node is rebuilt", true,
       [this] { try_apart(drawn_profile(), {}, &DivergenceTrials::a_differing_node_is_rebuilt); }},
      {"a copied state decides nothing", true,
       [this] {
         Profile profile = drawn_profile();
         profile.log_retention = {0, 0, 0};
         profile.segment_bytes = 16 * limits::kKiB;
         try_apart(profile, {}, &DivergenceTrials::a_copied_state_decides_nothing);
       }},
  };
}

std::unique_ptr<Trials> divergence_trials(Examination& shared) {
  return std::make_unique<DivergenceTrials>(shared);
}

// Half of the worlds have heartbeats that are further apart than kDisputeTimeout.
Profile DivergenceTrials::drawn_profile() {
  Profile profile = calm_profile(3);
  profile.archive = {};
  profile.log_retention = {};
  profile.heartbeat_interval = tape_.chance(500) ? Duration(3s) : tape_.between(200ms, 1s);
  profile.election_timeout = 5 * profile.heartbeat_interval;
  if (tape_.chance(500)) profile.comparison_interval = 1s;
  return profile;
}

void DivergenceTrials::hold_back(HostId node, const MessageBody& like) {
  network_.set_filter(
      [node, held = like.index()](HostId, HostId to, size_t kind) { return to != node || kind != held; });
}

void DivergenceTrials::forge(Host& wrong) {
  expect_written(ask(put(wrong.id(), "truth", kTrueValue)), "a write");
  insist(ask_as_admin(wrong.id(), "POST", "/api/v1/snapshots"), 201, "a snapshot, for its checkpoint");
  wrong.crash(false);
  expect_that(wrong.forge_checkpoint(kTrueValue, "a forgery"), "the checkpoint lacks the key");
  wrong.start();
  world().wait_until("a differing state isn't noticed", patience(),
                     [&] { return wrong.is_up() && wrong.node().comparison().has_doubts(); });
}

void DivergenceTrials::a_differing_node_is_rebuilt() {
  become_program();
  expect_one_state();
  const HostId third = others(leader()->id())[tape_.choose(2)];
  Host& wrong = host(others(third)[tape_.choose(2)]);
  const bool lags = tape_.chance(700);
  if (lags) hold_back(third, AppendRequest{});
  wrong.expect_to_rebuild();
  forge(wrong);
  if (lags) pass(tape_.between(0s, limits::kLaggardTimeout / 2));
  network_.set_filter({});
  world().wait_until("the differing node isn't rebuilt", 2 * patience(),
                     [&] { return wrong.disks_quarantined() == 1 && has_vote(wrong); });
  expect_one_state();
  const std::vector<Divergence> records = divergences_in(wrong.node().store());
  expect_that(
      records.size() == 1 && records.front().node == wrong.name() && records.front().has_majority,
      "the history has " + std::to_string(records.size()) + " records instead of the one of " + wrong.name());
  const auto key = wrong.node().store().get("exam", "truth");
  expect_that(key && key->value == kTrueValue, "the forgery has survived");
}

// The third node gets its state from the leader, so their majority is no evidence. Host::quarantine() reports
// a node that is rebuilt nevertheless.
void DivergenceTrials::a_copied_state_decides_nothing() {
  become_program();
  expect_one_state();
  const Host& first = *leader();
  const std::vector<HostId> followers = others(first.id());
  const auto needs_snapshot = [&] {
    return !members_without_snapshot(first.node().raft(), first.clock()).empty();
  };
  host(followers[0]).crash(false);
  pass(2 * profile_.election_timeout);
  for (int i = 0; i < 6; ++i)
    expect_written(ask(put(first.id(), "filler", std::string(8 * limits::kKiB, 'f'))), "a write");
  insist(ask_as_admin(first.id(), "POST", "/api/v1/snapshots"), 201, "a snapshot, for its checkpoint");
  pass(profile_.election_timeout);
  hold_back(followers[0], OfferSnapshot{});
  host(followers[0]).start();
  pass(profile_.election_timeout);
  Host& wrong = host(followers[1]);
  forge(wrong);
  if (!needs_snapshot()) throw GiveUp{};
  const Divergence dispute{wrong.name(), wrong.disk().incarnation(), {}, 0, false};
  world().wait_until("no dispute is recorded", 4 * profile_.heartbeat_interval + 3 * limits::kDisputeTimeout,
                     [&] { return is_recorded(first.node().store(), dispute); });
  network_.set_filter({});
  world().wait_until("the third node doesn't side with the leader", patience(),
                     [&] { return first.node().comparison().standing(wrong.name()).differs; });
  pass(patience());
}

}  // namespace patronus::sim
