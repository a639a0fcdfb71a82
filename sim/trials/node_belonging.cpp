// Trials about a node that must decide alone whether it still belongs to its cluster, whether it may go on
// without the other one, and whether it can serve.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "sim/trials/node_alone.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class BelongingTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"a node alone knows where it belongs", true, 120, [this] {
                     for (int i = 0; i < 4; ++i) {
                       a_removal_is_believed();
                       one_of_two_goes_on_when_it_may();
                       a_cluster_speaks_like_its_oldest();
                       who_is_led_does_not_give_up();
                     }
                     a_node_is_as_ready_as_its_parts();
                     promises_are_asked_of_members_only();
                   }}});
  }

 private:
  void a_removal_is_believed();
  void one_of_two_goes_on_when_it_may();
  void a_node_is_as_ready_as_its_parts();
  void a_cluster_speaks_like_its_oldest();
  void promises_are_asked_of_members_only();
  void who_is_led_does_not_give_up();
  void who_has_nothing_follows(const std::vector<Member>& members) const;

  size_t draw(size_t bound) { return tape_.choose(static_cast<uint32_t>(bound)); }
};

// Nodes that are not in the configuration.
Member stranger_of(size_t number) {
  const NodeId id = "x" + std::to_string(number);
  return {id, Incarnation{700 + number}, id + ":7443", id + ":8443", MemberState::kVoter};
}

PeerIdentity with_new_disk(const Member& member, const ClusterId& cluster, bool rebuilds) {
  PeerIdentity who = NodeAlone::identity(member, cluster);
  who.incarnation = Incarnation{member.incarnation.value + 500};
  who.rebuilds = rebuilds;
  return who;
}

}  // namespace

std::unique_ptr<Trials> node_belonging_trials(Examination& shared) {
  return std::make_unique<BelongingTrials>(shared);
}

// A node stops for good when another one says that it was removed. As long as it hears its leader, it knows
// better.
void BelongingTrials::a_removal_is_believed() {
  const std::vector<Member> members = NodeAlone::voters(3 + draw(4));
  NodeAlone one(members);
  one.step(LinkUp{NodeAlone::identity(members[1])});
  std::optional<Instant> heard;
  for (int i = 0; i < 25; ++i) {
    if (tape_.chance(200)) {
      one.follow(members[1]);
      one.hear_heartbeat(members[1], Index{1}, {});
      heard = one.now().mono;
    }
    const bool is_stranger = tape_.chance(200);
    const Member by = is_stranger ? stranger_of(draw(3)) : members[1 + draw(members.size() - 1)];
    const bool is_final = tape_.chance(300);
    const Index known{tape_.chance(700) ? 9U : 1U};  // the node itself knows the configuration of entry 1
    const Now now = one.now();
    one.hear(by, NotMember{known, is_final});
    const bool counts = is_final || (!is_stranger && known > Index{1});
    const bool is_led = heard && now.mono - *heard <= 2 * NodeAlone::kElectionTimeout;
    const bool must_stop = counts && !is_led;
    const bool has_stopped = one.count<Removed>() > 0;
    if (has_stopped != must_stop)
      fail(std::string("a node is told that it was removed, it is ") + (is_led ? "" : "not ") +
           "led, and it " + (has_stopped ? "stops" : "goes on"));
    if (has_stopped) return;
    one.pass(tape_.chance(300) ? tape_.between(1s, 20s) : tape_.between(0ms, 900ms));
  }
}

// The other one must be back with an empty disk, for a while, and nothing may hint at a cluster that goes on
// elsewhere.
void BelongingTrials::one_of_two_goes_on_when_it_may() {
  constexpr Duration kTimeout = NodeAlone::kElectionTimeout;
  constexpr Duration kStep = 50ms;
  std::vector<Member> members = NodeAlone::voters(2 + draw(2));
  if (members.size() > 2) members.back().state = MemberState::kLearner;
  const Member& other = members[1];
  NodeAlone one(members);
  const Instant begin = one.now().mono;

  const ClusterId elsewhere{{5, 5}};
  const std::pair<PeerIdentity, bool> ways[] = {{with_new_disk(other, {}, false), true},
                                                {with_new_disk(other, NodeAlone::kCluster, true), true},
                                                {with_new_disk(other, NodeAlone::kCluster, false), false},
                                                {with_new_disk(other, elsewhere, true), false},
                                                {NodeAlone::identity(other), false}};
  const auto& [back, is_empty] = ways[tape_.chance(600) ? draw(2) : draw(std::size(ways))];
  const Instant linked = begin + static_cast<int64_t>(draw(60)) * kStep;
  // A connection of its former process may still be open.
  const Instant old_one_leaves = tape_.chance(300) ? begin + static_cast<int64_t>(draw(60)) * kStep : begin;
  const bool has_stranger = tape_.chance(150);
  if (old_one_leaves > begin) one.step(JoiningNodeCame{NodeAlone::identity(other)});
  if (has_stranger) one.step(LinkUp{NodeAlone::identity(stranger_of(1))});
  if (members.size() > 2) one.step(LinkUp{NodeAlone::identity(members[2])});

  for (int i = 0; i < 90; ++i) {
    const Instant now = one.now().mono;
    if (now == linked) one.step(LinkUp{back});
    if (now == old_one_leaves && old_one_leaves > begin) one.step(JoiningNodeLeft{other.id});
    const bool may = is_empty && !has_stranger && now >= old_one_leaves && now - begin >= 2 * kTimeout &&
                     now - linked >= kTimeout;
    const bool goes_on = one.node().raft().log().last_index() > Index{1};
    if (goes_on != may)
      fail("one of two nodes " + std::string(goes_on ? "goes on alone" : "waits") + " after " +
           std::to_string(in_ms(now - begin)) + " ms; the other one is back since " +
           std::to_string(in_ms(now - linked)) + " ms, " + (is_empty ? "with an empty disk" : "with data"));
    if (goes_on) return;
    one.pass(kStep);
  }
}

void BelongingTrials::a_node_is_as_ready_as_its_parts() {
  NodeAlone one(NodeAlone::voters(1));
  const WallTime start = one.now().wall;
  for (int i = 0; i < 30; ++i) one.pass(NodeAlone::kHeartbeat);
  struct Part {
    bool ok = true;
    std::string reason{};
    WallTime since;
  };
  std::map<std::string, Part> parts;
  for (const char* name : {"clients", "keys", "wal"}) parts[name] = {true, "", start};
  std::string namesake;
  WallTime namesake_since = start;
  bool drains = false;
  for (int i = 0; i < 40; ++i) {
    const WallTime now = one.now().wall;
    const size_t what = draw(8);
    if (what == 0) {
      drains = !drains;
      one.step(Drain{drains});
    } else if (what == 1) {
      const std::string other = tape_.chance(500) ? "another node has this name " + std::to_string(i) : "";
      if (other.empty() != namesake.empty()) namesake_since = now;
      namesake = other;
      one.step(PeersSought{"", false, namesake});
    } else {
      auto& [name, part] = *std::next(parts.begin(), static_cast<std::ptrdiff_t>(draw(parts.size())));
      part.reason = tape_.chance(400) ? "reason " + std::to_string(i) : "";
      if (part.ok != part.reason.empty()) part.since = now;
      part.ok = part.reason.empty();
      one.report(name, part.reason);
    }
    one.pass(NodeAlone::kHeartbeat);
    const Status status = status_of(one.node(), one.now());
    const bool is_ready =
        !drains && parts["keys"].ok && parts["wal"].ok;  // clients that are there are served
    if (status.ready != is_ready || status.draining != drains)
      fail("a node says that it is " + std::string(status.ready ? "" : "not ") + "ready, and it " +
           (drains ? "drains" : "has parts that say otherwise"));
    size_t seen = 0;
    for (const ComponentView& view : status.components) {
      const auto at = parts.find(view.name);
      const bool is_namesake = view.name == "identity";
      if (at == parts.end() && !is_namesake) continue;
      ++seen;
      const Part wanted = is_namesake ? Part{false, namesake, namesake_since} : at->second;
      const bool is_tolerated = !wanted.ok && (is_namesake || view.name == "clients");
      if (view.ok != wanted.ok || view.reason != wanted.reason || view.since != wanted.since ||
          view.tolerated != is_tolerated)
        fail("part " + view.name + " is " + (view.ok ? "well" : "failing") + " since " +
             std::to_string(view.since.unix_ms - start.unix_ms) + " ms after the start, and should be " +
             (wanted.ok ? "well" : "failing") + " since " +
             std::to_string(wanted.since.unix_ms - start.unix_ms) + " ms: " + view.reason);
    }
    if (seen != parts.size() + (namesake.empty() ? 0 : 1)) fail("a status lacks parts of a node");
  }
}

// A node that was not met yet may be of any version.
void BelongingTrials::a_cluster_speaks_like_its_oldest() {
  const std::vector<Member> members = NodeAlone::voters(1 + draw(6));
  NodeAlone one(members);
  std::map<NodeId, protocol::Version> met;
  for (int i = 0; i < 15; ++i) {
    const bool has_met_all = met.size() + 1 == members.size();
    protocol::Version wanted = protocol::kNewest;
    for (const auto& [id, version] : met) wanted = std::min(wanted, version);
    if (!has_met_all) wanted = protocol::kOldest;
    if (const protocol::Version told = one.node().cluster_protocol(); told != wanted)
      fail("a cluster speaks version " + std::to_string(told) + ", and its nodes " + std::to_string(wanted));
    std::vector<PeerTarget> targets = one.node().peer_targets();
    std::sort(targets.begin(), targets.end(),
              [](const PeerTarget& a, const PeerTarget& b) { return a.id < b.id; });
    const bool all_are_dialled =
        std::equal(targets.begin(), targets.end(), members.begin() + 1, members.end(),
                   [](const PeerTarget& target, const Member& member) {
                     return target.id == member.id && target.address == member.peer_address;
                   });
    if (!all_are_dialled) fail("a node does not dial each of the others at its address");
    if (members.size() == 1) return;
    const Member& other = members[1 + draw(members.size() - 1)];
    if (tape_.chance(200)) {
      one.step(LinkLost{other.id});
      continue;
    }
    PeerIdentity who = NodeAlone::identity(other);
    if (tape_.chance(300)) who.protocol = tape_.chance(500) ? protocol::kOldest : protocol::kNewest + 1;
    met[other.id] = who.protocol;
    one.step(LinkUp{who});
  }
}

// Another disk under a known name has forgotten what was promised.
void BelongingTrials::promises_are_asked_of_members_only() {
  const std::vector<Member> members = NodeAlone::voters(3);
  NodeAlone one(members);
  for (const bool is_led : {false, true}) {
    if (is_led) one.follow(members[1]);
    for (size_t i = 1; i < members.size(); ++i) {
      for (const bool is_member : {true, false}) {
        const PeerIdentity who = is_member ? NodeAlone::identity(members[i])
                                           : with_new_disk(members[i], NodeAlone::kCluster, false);
        const auto may = [&](MessageBody body) {
          return one.node().may_send_to(who, Message{NodeAlone::kCluster, Term{2}, std::move(body)});
        };
        const bool may_lead = is_member || (is_led && i == 1);
        const bool is_right = may(VoteRequest{}) == is_member && may(PreVoteRequest{}) == is_member &&
                              may(AppendRequest{}) == is_member && may(Heartbeat{}) == is_member &&
                              may(TimeoutNow{}) == is_member && may(ForwardWrites{}) == may_lead &&
                              may(ReadIndexRequest{}) == may_lead && may(TransferRequest{}) == may_lead &&
                              may(VoteResponse{}) && may(NotMember{}) && may(DiskRolledBack{}) &&
                              may(MembersRequest{}) && may(NodeReport{});
        if (!is_right)
          fail("a node asks " + who.id + ", which is " + (is_member ? "" : "not ") +
               "a member with this disk, for too much or too little");
      }
    }
  }
}

// An operator has abandoned the cluster. If it still has a leader, that was a mistake.
void BelongingTrials::who_is_led_does_not_give_up() {
  constexpr Duration kTimeout = NodeAlone::kElectionTimeout;
  const std::vector<Member> members = NodeAlone::voters(3);
  NodeAlone one(members);
  one.follow(members[1]);
  const Duration silences[] = {0ms, kTimeout / 2, 2 * kTimeout, 2 * kTimeout + 1ms, 9 * kTimeout};
  const Duration silence = silences[draw(std::size(silences))];
  one.pass(silence);
  const bool is_known = tape_.chance(700);
  for (int times = 0; times < 2; ++times)
    one.step(ClusterAbandoned{is_known ? members[2].id : stranger_of(1).id, ClusterId{{5, 5}}});
  const size_t stops = is_known && silence > 2 * kTimeout ? 1 : 0;
  if (one.count<Stop>() != stops)
    fail("a node hears from " + std::string(is_known ? "a member" : "a stranger") +
         " that its cluster was given up, has heard its leader " + std::to_string(in_ms(silence)) +
         " ms ago, and stops " + std::to_string(one.count<Stop>()) + " times");
  who_has_nothing_follows(members);
}

// A node whose disk was lost waits for the old cluster, and can join the one that continues it.
void BelongingTrials::who_has_nothing_follows(const std::vector<Member>& members) const {
  const ClusterId next{{5, 5}};
  Boot boot = NodeAlone::empty_boot(members.front());
  boot.rebuilds = true;
  boot.lost_cluster = NodeAlone::kCluster;
  NodeAlone one(std::move(boot));
  one.pass(3 * NodeAlone::kElectionTimeout);
  for (int times = 0; times < 2; ++times) one.step(ClusterAbandoned{members[2].id, next});
  const auto follows = [&](const Effect& effect) {
    const auto* quarantine = std::get_if<Quarantine>(&effect);
    return quarantine != nullptr && quarantine->cluster == next;
  };
  if (one.count<Stop>() != 0 || std::count_if(one.done.begin(), one.done.end(), follows) != 1)
    fail("an empty node that waits for an abandoned cluster doesn't turn to the one that continues it");
}

}  // namespace patronus::sim
