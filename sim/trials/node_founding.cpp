// Trials about when an empty node bootstraps a cluster. It is alone, so other nodes can come and go in any
// order, and what must follow is known exactly.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/trials/node_alone.h"
#include "sim/trials/trials.h"

namespace patronus::sim {
namespace {

class FoundingTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"a node alone founds a cluster with all others", true, 120, [this] {
                     for (int i = 0; i < 4; ++i) a_node_founds_with_all();
                   }}});
  }

 private:
  // What a node that may bootstrap a cluster knows about the others.
  struct Gathering {
    Member self;
    size_t nodes = 0;
    bool by_name = false;
    bool lists_itself = false;
    bool is_sought = false;  // the search for nodes goes on
    std::map<NodeId, PeerIdentity> linked{};
    std::set<NodeId> came{};
    std::set<NodeId> dialled_again{};

    size_t needed() const { return nodes - (lists_itself ? 1 : 0); }
    bool all_are_empty() const {
      return std::all_of(linked.begin(), linked.end(),
                         [](const auto& one) { return !one.second.cluster_id && !one.second.rebuilds; });
    }
    std::set<NodeId> linked_ids() const {
      std::set<NodeId> ids;
      for (const auto& [id, who] : linked) ids.insert(id);
      return ids;
    }
    bool founds() const;
  };
  void a_node_founds_with_all();
  void change(Gathering& known, NodeAlone& one, const std::vector<Member>& all);
  void answer_redials(Gathering& known, NodeAlone& one, bool may_have_joined);
  bool expect_founded(const Gathering& known, const NodeAlone& one) const;

  size_t draw(size_t bound) { return tape_.choose(static_cast<uint32_t>(bound)); }
};

}  // namespace

std::unique_ptr<Trials> node_founding_trials(Examination& shared) {
  return std::make_unique<FoundingTrials>(shared);
}

bool FoundingTrials::Gathering::founds() const {
  const bool all_are_reached = !by_name || std::all_of(came.begin(), came.end(),
                                                       [&](const NodeId& id) { return linked.contains(id); });
  const bool is_first = linked.empty() || self.id < linked.begin()->first;
  return linked.size() + 1 == needed() && !is_sought && all_are_reached && all_are_empty() && is_first;
}

void FoundingTrials::change(Gathering& known, NodeAlone& one, const std::vector<Member>& all) {
  const Member& other = all[draw(all.size())];
  if (other.id == known.self.id) return;
  PeerIdentity who = NodeAlone::identity(other, {});
  switch (draw(8)) {
    case 0:
    case 1:
    case 2:
      if (tape_.chance(100)) who.cluster_id = NodeAlone::kCluster;
      if (tape_.chance(100)) who.rebuilds = true;
      known.linked[other.id] = who;
      return one.step(LinkUp{who});
    case 3:
    case 4:
      if (known.linked.erase(other.id) > 0) one.step(LinkLost{other.id});
      return;
    case 5:
      known.came.insert(other.id);
      return one.step(JoiningNodeCame{who});
    case 6:
      if (known.came.erase(other.id) > 0) one.step(JoiningNodeLeft{other.id});
      return;
    default:
      known.is_sought = tape_.chance(300);
      known.lists_itself = tape_.chance(150);
      return one.step(PeersSought{known.is_sought ? "somebody is missing" : "", known.lists_itself, ""});
  }
}

// Once all seem empty, the node must ask all again, because one may have joined a cluster since its hello.
void FoundingTrials::answer_redials(Gathering& known, NodeAlone& one, bool may_have_joined) {
  const bool must_ask = known.founds() && known.linked_ids() != known.dialled_again;
  if (one.count<Redial>() != (must_ask ? known.linked.size() : 0))
    fail(must_ask ? "all nodes seem empty, and are not dialled again"
                  : "nodes are dialled again for no reason");
  one.done.clear();
  if (!must_ask) return;
  known.dialled_again = known.linked_ids();
  for (auto& [id, who] : std::exchange(known.linked, {})) {
    one.step(LinkLost{id});
    (void)expect_founded(known, one);
    if (may_have_joined && tape_.chance(150)) who.cluster_id = NodeAlone::kCluster;
    known.linked[id] = who;
    one.step(LinkUp{who});
  }
}

// Returns true once there is a cluster.
bool FoundingTrials::expect_founded(const Gathering& known, const NodeAlone& one) const {
  const Status status = status_of(one.node(), one.now());
  const bool is_founded = static_cast<bool>(status.cluster_id);
  const std::string situation = known.self.id + " has links to " + std::to_string(known.linked.size()) +
                                " nodes and needs " + std::to_string(known.needed()) + " with itself";
  if (is_founded != known.founds())
    fail(situation + (is_founded ? ", and founds a cluster" : ", and does not found a cluster; it says: ") +
         status.waits_for);
  if (!is_founded) {
    const std::string present = " " + std::to_string(known.linked.size() + 1) + " present";
    const bool lacks_some = known.all_are_empty() && known.linked.size() + 1 < known.needed();
    if (status.waits_for.empty() || status.ready ||
        (lacks_some && status.waits_for.find(present) == std::string::npos))
      fail(situation + ", and says: " + status.waits_for);
    return false;
  }
  std::vector<Member> members{known.self};
  for (const auto& [id, who] : known.linked)
    members.push_back({id, who.incarnation, who.peer_address, who.api_address, MemberState::kVoter});
  if (one.node().raft().log().configuration().members != members || !status.waits_for.empty())
    fail(situation + ", and founds a cluster of others");
  return true;
}

// Nodes come and go. A cluster is bootstrapped at the moment when all are there, and not before.
void FoundingTrials::a_node_founds_with_all() {
  Gathering known;
  known.nodes = 2 + draw(4);
  const std::vector<Member> all = NodeAlone::voters(known.nodes + 1);
  known.self = all[tape_.chance(250) ? 1 : 0];
  known.by_name = known.is_sought = tape_.chance(400);
  Boot boot = NodeAlone::empty_boot(known.self);
  boot.founding_nodes = known.nodes;
  boot.founding_by_name = known.by_name;
  NodeAlone one(std::move(boot));
  const auto is_founded = [&](bool may_have_joined) {
    answer_redials(known, one, may_have_joined);
    return expect_founded(known, one);
  };
  for (int i = 0; i < 25; ++i) {
    change(known, one, all);
    if (is_founded(true)) return;
  }
  known.lists_itself = known.is_sought = false;
  one.step(PeersSought{});
  if (is_founded(false)) return;
  for (const Member& other : all) {
    if (known.came.erase(other.id) > 0) one.step(JoiningNodeLeft{other.id});
    if (is_founded(false)) return;
  }
  for (const Member& other : all) {
    if (other.id == known.self.id) continue;
    if (other.id == all.back().id) {
      if (known.linked.erase(other.id) > 0) one.step(LinkLost{other.id});
    } else {
      known.linked[other.id] = NodeAlone::identity(other, {});
      one.step(LinkUp{known.linked[other.id]});
    }
    if (is_founded(false)) return;
  }
  if (known.self.id == all.front().id) fail("all nodes are there, and no cluster is founded");
}

}  // namespace patronus::sim
