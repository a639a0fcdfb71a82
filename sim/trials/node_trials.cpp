// Trials about what one node makes of what it hears. It is alone, so every message can be told to it, in any
// order and at any time, and what must follow is known exactly.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/state/command.h"
#include "sim/trials/node_alone.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class LonelyTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"a node alone tells the truth", true, 120, [this] {
                     for (int i = 0; i < 4; ++i) {
                       a_follower_tells_what_it_is_told();
                       a_node_is_rebuilt_in_time();
                     }
                     an_old_disk_is_told_again();
                     silence_has_its_steps();
                     a_leader_is_not_silent();
                     a_write_waits_for_the_next_leader();
                   }}});
  }

 private:
  void a_follower_tells_what_it_is_told();
  void expect_outlook(const Status& status, const std::vector<bool>& heard) const;

  void a_node_is_rebuilt_in_time();
  void an_old_disk_is_told_again();
  void silence_has_its_steps();
  void a_leader_is_not_silent();
  void a_write_waits_for_the_next_leader();

  size_t draw(size_t bound) { return tape_.choose(static_cast<uint32_t>(bound)); }
};

std::string number_text(size_t number) { return std::to_string(number); }

const ComponentView& part_of(const std::vector<ComponentView>& parts, std::string_view name) {
  return *std::find_if(parts.begin(), parts.end(),
                       [&](const ComponentView& one) { return one.name == name; });
}

}  // namespace

std::unique_ptr<Trials> node_trials(Examination& shared) { return std::make_unique<LonelyTrials>(shared); }

// What the cluster can lose, by what the status says of each node. `heard`: the node is there with its disk.
void LonelyTrials::expect_outlook(const Status& status, const std::vector<bool>& heard) const {
  size_t voters = 0;
  size_t there = 0;
  size_t useful = 0;
  std::vector<bool> is_useful;
  for (size_t i = 0; i < status.nodes.size(); ++i) {
    const NodeView& node = status.nodes[i];
    is_useful.push_back(node.voter && heard[i] && node.room != LogSpace::kNone &&
                        node.lag_entries <= limits::kReadyLagEntriesMax);
    if (node.voter) ++voters;
    if (node.voter && heard[i]) ++there;
    if (is_useful.back()) ++useful;
  }
  const size_t majority = voters / 2 + 1;
  const WriteService writes = there < majority    ? WriteService::kNoQuorum
                              : useful < majority ? WriteService::kDisksFull
                                                  : WriteService::kServed;
  const bool serves = writes == WriteService::kServed;
  const std::string situation = number_text(useful) + " of " + number_text(voters) +
                                " voters take entries, " + number_text(there) +
                                " are there, and the status says ";
  if (status.quorum != majority) fail(situation + "that it takes " + number_text(status.quorum));
  if (status.writes != writes) fail(situation + std::string(write_service_name(status.writes)));
  if (status.failure_tolerance != (serves ? useful - majority : 0))
    fail(situation + "that " + number_text(status.failure_tolerance) + " can be lost");
  for (size_t i = 0; i < status.nodes.size(); ++i) {
    const size_t rest = useful - (is_useful[i] ? 1 : 0);
    const IfLost outcome = !serves || rest < majority ? IfLost::kStops
                           : rest == majority         ? IfLost::kNoSpare
                                                      : IfLost::kContinues;
    if (status.nodes[i].if_lost != outcome)
      fail(situation + "of the loss of " + status.nodes[i].id + ": " +
           std::string(if_lost_name(status.nodes[i].if_lost)));
  }
}

void LonelyTrials::a_follower_tells_what_it_is_told() {
  std::vector<Member> members = NodeAlone::voters(3 + draw(5));
  for (size_t i = 2; i < members.size(); ++i) {
    if (tape_.chance(200)) members[i].state = MemberState::kLearner;
  }
  NodeAlone one(members);
  const Member& leader = members[1];
  std::vector<std::string> versions{"its version"};
  std::vector<bool> has_other_disk{false};
  for (size_t i = 1; i < members.size(); ++i) {
    Member met = members[i];
    const bool is_linked = i == 1 || tape_.chance(700);
    has_other_disk.push_back(i > 1 && is_linked && tape_.chance(150));
    if (has_other_disk.back()) met.incarnation = Incarnation{900 + i};
    const PeerIdentity who = NodeAlone::identity(met);
    versions.push_back(is_linked ? who.version : "");
    if (is_linked) one.step(LinkUp{who});
  }
  const Status before = status_of(one.node(), one.now());
  for (size_t i = 1; i < members.size(); ++i) {
    if (before.nodes[i].healthy == versions[i].empty() || before.nodes[i].last_contact_ms != -1)
      fail("without a leader, a node is not judged by the link to it");
  }
  if (before.writes != WriteService::kNoLeader || !before.leader.empty())
    fail("a node that has heard nothing knows a leader");

  one.follow(leader);
  for (int round = 0; round < 4; ++round) {
    constexpr uint64_t kMost = limits::kReadyLagEntriesMax;
    const uint64_t heads[] = {1, 7, kMost, kMost + 1, kMost + 1, kMost + 2};
    // It never goes back.
    const uint64_t head = std::max(one.node().raft().leader_commit().value, heads[draw(std::size(heads))]);
    std::vector<MemberView> told;
    for (size_t i = 0; i < members.size(); ++i) {
      MemberView view;
      view.id = members[i].id;
      view.healthy = i < 2 || tape_.chance(750);
      view.applied = Index{tape_.chance(500) ? head : std::min<uint64_t>(head, draw(4))};
      view.match = view.applied;
      view.last_contact_ms = static_cast<int64_t>(draw(400));
      view.draining = tape_.chance(200);
      view.room = tape_.chance(700) ? LogSpace::kPlenty : static_cast<LogSpace>(1 + draw(3));
      told.push_back(view);
    }
    one.hear_heartbeat(leader, Index{head}, told);
    const Status status = status_of(one.node(), one.now());
    // What it knows about itself is newer.
    const uint64_t own = one.node().store().applied().value;
    told[0] = {members[0].id, true, {}, Index{own}, 0, false, one.node().raft().room(), {}};
    if (status.nodes.size() != members.size()) fail("a status lacks nodes, or has too many");
    std::vector<bool> heard;
    size_t healthy = 0;
    for (size_t i = 0; i < members.size(); ++i) {
      const NodeView& shown = status.nodes[i];
      const Member& member = members[i];
      const MemberView& view = told[i];
      const bool is_voter = member.state == MemberState::kVoter;
      const std::string role = i == 1 ? "leader" : has_other_disk[i] ? "nonmember" : "follower";
      const bool is_right =
          shown.id == member.id && shown.address == member.api_address && shown.role == role &&
          shown.voter == is_voter && shown.state == (is_voter ? "voter" : "learner") &&
          shown.healthy == view.healthy && shown.last_contact_ms == view.last_contact_ms &&
          shown.applied == view.applied && shown.lag_entries == head - view.applied.value &&
          shown.version == versions[i] && shown.draining == view.draining && shown.room == view.room;
      if (!is_right)
        fail("a status shows " + member.id + " not as the leader does: role " + shown.role + ", state " +
             shown.state + ", version " + shown.version + ", " + number_text(shown.lag_entries) + " behind");
      heard.push_back(view.healthy && !has_other_disk[i]);
      if (view.healthy) ++healthy;
    }
    if (status.leader != leader.id || status.leader_address != leader.api_address ||
        status.nodes_healthy != healthy || status.term != Term{2} || status.role != "follower")
      fail("a status has another leader or term, or counts healthy nodes wrongly");
    expect_outlook(status, heard);
  }
}

// An operator wants a node to begin with nothing. It does so once the others are a majority without it.
void LonelyTrials::a_node_is_rebuilt_in_time() {
  const std::vector<Member> members = NodeAlone::voters(3 + draw(5));
  const Member& leader = members[1];
  const bool is_meant = tape_.chance(850);
  const std::string wish = encode_command(
      {{leader.incarnation, 1, 1}, std::nullopt, MemberOp{ReinitNodeOp{members[is_meant ? 0 : 2].id}}});
  NodeAlone one(members, {wish});
  one.follow(leader);
  for (int round = 0; round < 10; ++round) {
    size_t others = 0;
    std::vector<MemberView> told;
    for (size_t i = 0; i < members.size(); ++i) {
      MemberView view;
      view.id = members[i].id;
      view.healthy = i < 2 || round == 9 || tape_.chance(350);
      if (i > 0 && view.healthy) ++others;
      told.push_back(view);
    }
    one.pass(NodeAlone::kHeartbeat);
    one.hear_heartbeat(leader, one.node().raft().log().last_index(), told);
    const bool is_rebuilt = one.count<Quarantine>() > 0;
    if (is_rebuilt != (is_meant && others >= members.size() / 2 + 1))
      fail("a node " + std::string(is_rebuilt ? "gives up" : "keeps") + " its disk while " +
           number_text(others) + " other nodes of " + number_text(members.size()) +
           " are there, and an operator " +
           (is_meant ? "wants it to be rebuilt" : "wants another one to be rebuilt"));
    if (is_rebuilt) return;
  }
}

// The message may be lost, so it is repeated as long as the node goes on.
void LonelyTrials::an_old_disk_is_told_again() {
  const std::vector<Member> members = NodeAlone::voters(3);
  const Member& old = members[1 + draw(2)];
  NodeAlone one(members);
  PeerIdentity who = NodeAlone::identity(old);
  who.epoch = 9;
  who.processes = {300};
  one.step(LinkUp{who});
  who.epoch = 5;
  who.processes = {400};
  one.step(LinkUp{who});
  if (one.count<Redial>() != 1) fail("a disk that seems to be old is not asked again");
  one.step(LinkUp{who});
  one.done.clear();
  Instant last = one.now().mono;
  constexpr Duration kPause = 50ms;
  for (size_t times = 0; times < 4;) {
    one.hear(old, VoteRequest{Index{90}, Term{1}, true});
    if (one.times_told<VoteResponse>(old.id) > 0) fail("a node with an old disk gets an answer");
    const Duration since = one.now().mono - last;
    if (one.times_told<DiskRolledBack>(old.id) > 0) {
      if (times > 0 && since < limits::kDiskRolledBackInterval)
        fail("a node is told too often that its disk is old");
      last = one.now().mono;
      ++times;
    } else if (times == 0 || since > limits::kDiskRolledBackInterval + kPause) {
      fail("a node is told " + number_text(times) + " times that its disk is old, and then no more");
    }
    one.done.clear();
    one.pass(kPause);
  }
}

// How a node judges the time since it last heard its leader.
void LonelyTrials::silence_has_its_steps() {
  constexpr Duration kTimeout = NodeAlone::kElectionTimeout;
  const std::vector<Member> members = NodeAlone::voters(3 + draw(3));
  NodeAlone one(members);
  one.step(LinkUp{NodeAlone::identity(members[1])});
  if (one.node().expects_leader(one.now())) fail("a node that has heard nothing expects a leader");
  for (int round = 0; round < 2; ++round) {
    one.follow(members[1]);
    one.hear_heartbeat(members[1], Index{1}, {});
    const Instant heard = one.now().mono;
    const WallTime heard_wall = one.now().wall;
    for (const Duration silence : {Duration{0}, kTimeout / 2, kTimeout, kTimeout + 1ms, 2 * kTimeout,
                                   2 * kTimeout + 1ms, 4 * kTimeout, 4 * kTimeout + 1ms, 9 * kTimeout}) {
      one.pass(heard + silence - one.now().mono);
      const Now now = one.now();
      const Node& node = one.node();
      const RecoveryInfo info = recovery_info_of(node, now);
      const ComponentView leader = part_of(components_of(node, now), "leader");
      const bool is_right = (silence >= kTimeout || status_of(node, now).leader == members[1].id) &&
                            (silence <= kTimeout || status_of(node, now).leader.empty()) &&
                            node.vouches(now) == (silence <= 2 * kTimeout) && info.silence == silence &&
                            info.is_lost == (silence > 2 * kTimeout) && info.is_voter && info.is_settled &&
                            info.voters == members.size() && info.last_index == Index{1} &&
                            info.last_term == Term{1} && info.committed == Index{1} &&
                            info.cluster_id == NodeAlone::kCluster &&
                            leader.ok == (silence <= 2 * kTimeout) && leader.since == heard_wall;
      // It may still know its leader, and elect another one only a little later.
      const bool is_patient = node.expects_leader(now) == (silence <= 4 * kTimeout);
      if (!is_right || !is_patient)
        fail("a node that has not heard its leader for " + std::to_string(in_ms(silence)) +
             " ms, with an election timeout of " + std::to_string(in_ms(kTimeout)) +
             " ms, takes that for more or less than it is");
    }
    if (round == 0 && tape_.chance(500)) return;
  }
}

void LonelyTrials::a_leader_is_not_silent() {
  const std::vector<Member> members = NodeAlone::voters(1);
  NodeAlone one(members);
  for (int i = 0; i < 100 && !one.node().raft().is_leader(); ++i) one.pass(NodeAlone::kHeartbeat);
  if (!one.node().raft().is_leader()) fail("the only node of a cluster does not lead");
  for (int i = 0; i < 5; ++i) one.pass(NodeAlone::kHeartbeat);  // until it knows what is committed
  for (int i = 0; i < 20; ++i) {
    one.pass(tape_.between(1ms, NodeAlone::kHeartbeat));
    const Now now = one.now();
    const Node& node = one.node();
    const RecoveryInfo info = recovery_info_of(node, now);
    if (info.silence != Duration{0} || info.is_lost)
      fail("a leader says that it has not heard a leader for " + std::to_string(in_ms(info.silence)) + " ms");
    if (!node.vouches(now) || !node.expects_leader(now) || status_of(node, now).leader != members[0].id ||
        !part_of(components_of(node, now), "leader").ok)
      fail("a leader does not know that it leads");
  }
}

// Two elections fit into the time that a client waits. After that, requests fail at once.
void LonelyTrials::a_write_waits_for_the_next_leader() {
  constexpr Duration kTimeout = NodeAlone::kElectionTimeout;
  const std::vector<Member> members = NodeAlone::voters(3);
  const Member& next = members[2];
  for (const Duration silence : {Duration{0}, 2 * kTimeout, 4 * kTimeout, 4 * kTimeout + 1ms}) {
    NodeAlone one(members);
    for (size_t i = 1; i < members.size(); ++i) one.step(LinkUp{NodeAlone::identity(members[i])});
    one.follow(members[1]);
    one.pass(silence);
    one.done.clear();
    one.step(ClientWrite{RequestId{1}, PutOp{"exam", "key", Blob("value"), "", {}}, std::nullopt,
                         one.now().mono + 30s, std::nullopt});
    const bool is_late = silence > 4 * kTimeout;
    const std::string when = " " + std::to_string(in_ms(silence)) + " ms after the leader was last heard";
    for (const Effect& effect : one.done) {
      const auto* reply = std::get_if<Reply>(&effect);
      if (reply == nullptr) continue;
      const patronus::Outcome outcome = std::get<WriteResult>(reply->answer).outcome;
      if (outcome == patronus::Outcome::kBusy) throw GiveUp{};  // a rare turn
      if (!is_late || outcome != patronus::Outcome::kNoLeader) fail("a write is refused" + when);
    }
    if (one.count<Reply>() != (is_late ? 1 : 0)) fail("a write is not refused" + when);
    if (is_late) continue;
    if (silence == Duration{0} && one.times_told<ForwardWrites>(members[1].id) == 0)
      fail("a write is not sent to the leader");
    const Log& log = one.node().raft().log();
    AppendRequest first{log.last_index(), log.last_term(), log.last_index(), {}};
    one.step(PeerMessage{next.id, next.incarnation, {NodeAlone::kCluster, Term{3}, std::move(first)}});
    if (one.times_told<ForwardWrites>(next.id) == 0) fail("a write is not sent to the next leader" + when);
  }
}

}  // namespace patronus::sim
