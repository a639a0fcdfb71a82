// Decides whether a leader that could continue should transfer leadership: to a node with a higher
// PATRONUS_LEADER_PRIORITY, or because its own disk has become slow and another node's disk is fast. Both
// only improve the service, and leadership that flaps would be worse. So each transfer makes this node wait
// longer before the next one, and a slow disk counts only if another one is clearly faster.
//
// A full disk is different: leadership goes at once to a node with more space, and never back to one with
// less.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/node/member_reports.h"

namespace patronus {

// A voter that could take over leadership at once: heard, caught up and not draining.
struct Contender {
  NodeId id;
  uint8_t priority = 0;
  Duration write{};  // how long a write to its log takes at present; 0 if unknown
  LogSpace room = LogSpace::kPlenty;
  bool has_bad_links = false;  // they are slow, or it has recently handed over for that reason
};

// Empty if this node doesn't lead.
[[nodiscard]] inline std::vector<Contender> contenders(const Raft& raft, Now now) {
  std::vector<Contender> able;
  for (const NodeId& id : raft.successors(now)) {
    const PeerReport& report = std::get<Leader>(raft.role()).peers.at(id).report;
    const FollowerReport of_node = decode_report(report.of_user.view()).value_or(FollowerReport{});
    able.push_back({id, of_node.priority, std::chrono::microseconds(of_node.write_us), report.room});
  }
  return able;
}

class TransferPolicy {
 public:
  TransferPolicy(uint8_t priority, Duration contact_timeout);
  void retune(uint8_t priority, Duration contact_timeout);

  struct Choice {
    NodeId target;
    std::string why;  // for the node's log
  };
  // Call it regularly while this node leads, since `led_since`. `pace`: how long its log writes take, 0 if
  // unknown. `room`: free space of its disk. If this returns a choice, the caller must start the transfer,
  // which counts whether it succeeds or not.
  [[nodiscard]] std::optional<Choice> review(Instant now, Instant led_since, Duration pace, LogSpace room,
                                             const std::vector<Contender>& contenders);

  // Log writes that take longer are slow. A disk is no longer slow once they take less than half of this.
  Duration slow_above() const { return slow_above_; }

 private:
  std::optional<Choice> roomier_one(Instant now, LogSpace room, const std::vector<Contender>& contenders);
  void note_pace(Instant now, Duration pace);
  std::optional<Choice> faster_one(Duration pace, const std::vector<Contender>& contenders) const;
  std::optional<Choice> preferred_one(const std::vector<Contender>& contenders) const;

  uint8_t priority_ = 0;
  Duration patience_{};  // how long this node must have led, or had a slow disk
  Duration slow_above_{};
  std::optional<Instant> slow_since_;
  Instant not_before_;
  Instant next_for_room_;
  Duration back_off_{};
};

}  // namespace patronus
