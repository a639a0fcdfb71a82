// One node of a cluster; the test plays the others.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/boot.h"
#include "core/node/node.h"
#include "io/services/cluster/status/node_status.h"

namespace patronus::node_a {

using namespace std::chrono_literals;

inline constexpr ClusterId kCluster{{1, 2}};
inline constexpr Incarnation kB{2};
inline constexpr Incarnation kC{3};
inline constexpr Duration kTimeout = 500ms;

inline Member voter(const NodeId& id, Incarnation incarnation) {
  return {id, incarnation, id + ":7443", id + ":8443", MemberState::kVoter};
}
inline const std::vector<Member>& three() {
  static const std::vector<Member> kMembers{voter("a", Incarnation{1}), voter("b", kB), voter("c", kC)};
  return kMembers;
}
// "a", "b" and so on.
inline std::vector<Member> voters(size_t count) {
  std::vector<Member> members;
  members.reserve(count);
  for (size_t i = 0; i < count; ++i)
    members.push_back(voter({static_cast<char>('a' + i)}, Incarnation{i + 1}));
  return members;
}

inline Entry configuration(uint64_t index, std::vector<Member> members) {
  return {Index{index},
          Term{1},
          EntryKind::kConfiguration,
          {},
          Blob(encode_configuration({kCluster, std::move(members)}))};
}
inline Entry command(uint64_t index, std::string payload, Term term = Term{1}) {
  return {Index{index}, term, EntryKind::kCommand, {}, Blob(std::move(payload))};
}
inline PeerIdentity identity(const NodeId& id, Incarnation incarnation,
                             protocol::Version speaks = protocol::kNewest) {
  PeerIdentity peer{id, incarnation, kCluster, id + ":7443", id + ":8443", "9.9"};
  peer.protocol = speaks;
  return peer;
}

// Node "a". Its writes finish at once.
class NodeA {
 public:
  explicit NodeA(std::vector<Entry> entries = {configuration(1, three())}, bool waits_for_flush = false)
      : NodeA(boot(entries, waits_for_flush)) {}
  explicit NodeA(Boot&& boot) : node_(std::move(boot), "1.0", now()) {
    Effects effects;
    node_.start(now(), effects);
    take(std::move(effects));
  }
  static Boot boot(const std::vector<Entry>& entries, bool waits_for_flush = false) {
    Boot boot;
    boot.waits_for_flush = waits_for_flush;
    boot.id = "a";
    boot.incarnation = Incarnation{1};
    boot.election_timeout = kTimeout;
    boot.heartbeat_interval = 100ms;
    boot.founding_nodes = 3;
    boot.leader_priority = 20;
    boot.seed = 5;
    if (!entries.empty()) {
      boot.hard.term = Term{1};
      boot.hard.cluster_id = kCluster;
    }
    boot.entries = entries;
    return boot;
  }
  Node& operator*() { return node_; }
  Node* operator->() { return &node_; }
  Now now() const { return {now_, WallTime{1'700'000'000'000 + now_.ns / 1'000'000}}; }

  void step(Event event) {
    Effects effects;
    node_.step(now(), std::move(event), effects);
    take(std::move(effects));
  }
  void pass(Duration time) {
    now_ = now_ + time;
    step(Wake{});
  }
  void hear(const NodeId& from, Incarnation incarnation, uint64_t term, MessageBody body) {
    step(PeerMessage{from, incarnation, {kCluster, Term{term}, std::move(body)}});
  }
  void link(const NodeId& id, Incarnation incarnation, protocol::Version speaks = protocol::kNewest) {
    step(LinkUp{identity(id, incarnation, speaks)});
  }
  // Node "b" leads term 2 and has the same log, all of it committed. Its heartbeat reports these members.
  void follow_b(const std::vector<MemberView>& views = {}, Index leader_commit = {}) {
    const Index last = node_.raft().log().last_index();
    hear("b", kB, 2, AppendRequest{last, node_.raft().log().last_term(), last, {}});
    hear("b", kB, 2, Heartbeat{Round{1}, last, leader_commit, {}, now_, last, encode_views(views)});
  }
  Status status() const { return status_of(node_, now()); }

  template <typename Body>
  std::vector<NodeId> told() const {
    std::vector<NodeId> to;
    for (const Send& send : sent) {
      if (std::holds_alternative<Body>(send.message.body)) to.push_back(send.to);
    }
    return to;
  }
  std::string unready() { return reason("replication"); }
  std::string reason(std::string_view component) {
    for (const ComponentView& view : components_of(node_, now())) {
      if (view.name == component) return view.reason;
    }
    return "";
  }

  std::vector<Send> sent;
  size_t removed = 0;
  size_t stopped = 0;
  size_t quarantined = 0;
  ClusterId rejoins;  // named by the last quarantine
  std::vector<NodeId> redialled;
  std::vector<std::string> notices;
  std::vector<Outcome> refused;  // of writes

 private:
  void take(Effects&& effects) {
    std::deque<PersistId> writes;
    for (Effect& effect : effects) {
      if (auto* send = std::get_if<Send>(&effect)) sent.push_back(std::move(*send));
      if (const auto* persist = std::get_if<Persist>(&effect)) writes.push_back(persist->id);
      if (const auto* notice = std::get_if<Notice>(&effect)) notices.push_back(notice->text);
      if (const auto* reply = std::get_if<Reply>(&effect)) {
        if (const auto* result = std::get_if<WriteResult>(&reply->answer)) refused.push_back(result->outcome);
      }
      if (std::holds_alternative<Removed>(effect)) ++removed;
      if (std::holds_alternative<Stop>(effect)) ++stopped;
      if (std::holds_alternative<Quarantine>(effect)) ++quarantined;
      if (const auto* quarantine = std::get_if<Quarantine>(&effect)) rejoins = quarantine->cluster;
      if (const auto* redial = std::get_if<Redial>(&effect)) redialled.push_back(redial->peer);
    }
    for (const PersistId id : writes) step(WriteDone{id});
  }

  Instant now_{1'000'000'000};
  Node node_;
};

}  // namespace patronus::node_a
