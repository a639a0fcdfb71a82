// One node without others, a network and a disk: a trial says what it hears, and sees what it does. What it
// writes is on disk at once.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/node/boot.h"
#include "core/node/node.h"
#include "io/api/node_status.h"

namespace patronus::sim {

class NodeAlone {
 public:
  static constexpr ClusterId kCluster{{7, 9}};
  static constexpr Duration kElectionTimeout = std::chrono::milliseconds(500);
  static constexpr Duration kHeartbeat = std::chrono::milliseconds(100);

  explicit NodeAlone(Boot&& boot);
  // The first of these members. Its log has the configuration, and then these commands, all of term 1.
  explicit NodeAlone(const std::vector<Member>& members, const std::vector<std::string>& commands = {})
      : NodeAlone(boot_of(members, commands)) {}
  NodeAlone(const NodeAlone&) = delete;
  NodeAlone& operator=(const NodeAlone&) = delete;

  // "n1", "n2" and so on, all voters.
  static std::vector<Member> voters(size_t count);
  static Boot empty_boot(const Member& self);
  static PeerIdentity identity(const Member& member, const ClusterId& cluster = kCluster);

  const Node& node() const { return node_; }
  Now now() const { return {mono_, WallTime{1'700'000'000'000 + in_ms(mono_ - Instant{})}}; }
  void step(Event&& event);
  void pass(Duration time) {
    mono_ = mono_ + time;
    step(Wake{});
  }
  void hear(const Member& from, MessageBody body) {
    step(PeerMessage{from.id, from.incarnation, {kCluster, Term{2}, std::move(body)}});
  }
  // `leader` leads term 2, has the same log, and says that everything is committed.
  void follow(const Member& leader);
  // The next heartbeat of the leader, which says this of the members.
  void hear_heartbeat(const Member& leader, Index leader_commit, const std::vector<MemberView>& members);

  // A part of the process works, or fails for this reason.
  void report(const std::string& part, const std::string& failure = {}) {
    step_once(Report(ComponentReport{part, failure.empty(), failure}));
  }

  // What it did since this was last cleared.
  std::vector<Effect> done;
  template <typename What>
  size_t count() const {
    return static_cast<size_t>(std::count_if(
        done.begin(), done.end(), [](const Effect& effect) { return std::holds_alternative<What>(effect); }));
  }
  template <typename Body>
  size_t times_told(const NodeId& to) const {
    return static_cast<size_t>(std::count_if(done.begin(), done.end(), [&](const Effect& effect) {
      const auto* send = std::get_if<Send>(&effect);
      return send != nullptr && send->to == to && std::holds_alternative<Body>(send->message.body);
    }));
  }

 private:
  static Boot boot_of(const std::vector<Member>& members, const std::vector<std::string>& commands);
  void step_once(Event&& event);
  void take(Effects&& effects);

  Instant mono_{1'000'000'000};
  uint64_t rounds_ = 0;
  Node node_;
};

}  // namespace patronus::sim
