// Whole nodes whose messages and disk writes arrive at once.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/node/node.h"
#include "tests/mutant_guard.h"

namespace patronus::test {

// Nodes "a", "b", …, of which "a" leads first.
class SmallCluster {
 public:
  struct Program {
    protocol::Version speaks = protocol::kNewest;
    std::string version = "1.0";
  };
  static constexpr Duration kGrace = std::chrono::seconds(3);

  SmallCluster() : SmallCluster(std::vector<Program>(3)) {}
  // `last_says`: the version that the last node names when it first connects.
  explicit SmallCluster(const std::vector<Program>& programs,
                        std::optional<protocol::Version> last_says = std::nullopt) {
    Configuration first{kCluster, {}};
    for (size_t i = 0; i < programs.size(); ++i) {
      const NodeId id(1, static_cast<char>('a' + i));
      first.members.push_back({id, Incarnation{i + 1}, id + ":1", id + ":2", MemberState::kVoter});
    }
    for (size_t i = 0; i < programs.size(); ++i) start(first, first.members[i], programs[i]);
    for (const Member& member : first.members)
      connect(member.id, &member == &first.members.back() ? last_says : std::nullopt);
    while (!(*this)["a"].knows_as_leader()) pass(kTick);
  }

  const Node& operator[](const NodeId& id) const { return *nodes_.at(id); }
  [[nodiscard]] Now now() const { return {mono_, WallTime{1'700'000'000'000 + mono_.ns / 1'000'000}}; }

  void pass(Duration time) {
    for (const Instant until = mono_ + time; mono_ < until;) {
      mono_ = mono_ + kTick;
      for (const auto& [id, node] : nodes_) events_.emplace_back(id, Wake{});
      run();
    }
  }
  // nullopt if there is no answer yet.
  std::optional<Outcome> write(const NodeId& at, WriteOp op) {
    outcome_.reset();
    events_.emplace_back(
        at, ClientWrite{RequestId{++requests_}, std::move(op), std::nullopt, mono_ + 10 * kGrace});
    run();
    pass(kTick);
    return outcome_;
  }
  // Of the last write.
  [[nodiscard]] std::optional<Outcome> outcome() const { return outcome_; }
  // Links the node with all that are connected. It says that it speaks this version.
  void connect(const NodeId& id, std::optional<protocol::Version> speaks = std::nullopt) {
    PeerIdentity identity = nodes_.at(id)->identity();
    identity.protocol = speaks.value_or(identity.protocol);
    connected_.erase(id);
    for (const NodeId& other : connected_) {
      events_.emplace_back(other, LinkUp{identity});
      events_.emplace_back(id, LinkUp{nodes_.at(other)->identity()});
    }
    connected_.insert(id);
    run();
  }
  void disconnect(const NodeId& id) {
    connected_.erase(id);
    for (const NodeId& other : connected_) {
      events_.emplace_back(other, LinkLost{id});
      events_.emplace_back(id, LinkLost{other});
    }
    run();
  }

  std::set<NodeId> faulty;       // these nodes apply puts wrongly
  std::set<NodeId> quarantined;  // and have stopped
  std::set<NodeId> lagging;      // appends to these nodes are lost
  bool holds_appends = false;    // all are lost, so nothing is committed
  std::map<NodeId, size_t> reports_to;

 private:
  static constexpr ClusterId kCluster{{1, 2}};
  static constexpr Duration kTick = std::chrono::milliseconds(250);

  void start(const Configuration& first, const Member& member, const Program& program) {
    Boot boot;
    boot.id = member.id;
    boot.incarnation = member.incarnation;
    boot.peer_address = member.peer_address;
    boot.api_address = member.api_address;
    boot.protocol = program.speaks;
    boot.election_timeout = member.id == "a" ? 8 * kTick : 12 * kTick;
    boot.heartbeat_interval = kTick;
    boot.leave_grace = kGrace;
    boot.seed = member.incarnation.value;
    boot.hard.term = Term{1};
    boot.hard.cluster_id = kCluster;
    boot.entries = {{Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(first))}};
    nodes_[member.id] = std::make_unique<Node>(std::move(boot), program.version, now());
    Effects effects;
    nodes_[member.id]->start(now(), effects);
    take(member.id, effects);
  }
  void run() {
    while (!events_.empty()) {
      auto [id, event] = std::move(events_.front());
      events_.pop_front();
      if (quarantined.contains(id)) continue;
      const bool is_faulty = faulty.contains(id);
      const std::string_view others = is_faulty ? set_mutant("kMisapplyPuts") : "";
      Effects effects;
      nodes_.at(id)->step(now(), std::move(event), effects);
      if (is_faulty) set_mutant(others);
      take(id, effects);
    }
  }
  void take(const NodeId& id, Effects& effects) {
    for (Effect& effect : effects) {
      if (const auto* persist = std::get_if<Persist>(&effect))
        events_.emplace_back(id, WriteDone{persist->id});
      if (auto* send = std::get_if<patronus::Send>(&effect)) carry(id, *send);
      if (std::holds_alternative<Quarantine>(effect)) quarantined.insert(id);
      const auto* reply = std::get_if<Reply>(&effect);
      if (reply != nullptr && reply->request == RequestId{requests_} && requests_ > 0)
        outcome_ = std::get<WriteResult>(reply->answer).outcome;
    }
  }
  void carry(const NodeId& from, patronus::Send& send) {
    const Node& sender = *nodes_.at(from);
    const auto link = sender.context().links.find(send.to);
    if (link == sender.context().links.end() || !sender.may_send_to(link->second, send.message)) return;
    const bool is_append = std::holds_alternative<AppendRequest>(send.message.body);
    if (is_append && (holds_appends || lagging.contains(send.to))) return;
    if (std::holds_alternative<StateReport>(send.message.body)) ++reports_to[send.to];
    events_.emplace_back(send.to, PeerMessage{from, sender.raft().incarnation(), std::move(send.message)});
  }

  Instant mono_{1'000'000'000};
  std::map<NodeId, std::unique_ptr<Node>> nodes_;
  std::set<NodeId> connected_;
  std::deque<std::pair<NodeId, Event>> events_;
  uint64_t requests_ = 0;
  std::optional<Outcome> outcome_;
};

}  // namespace patronus::test
