// What trials about leaders, disks and reports have in common. Nothing happens by itself in their small
// worlds, so it is known what must follow a fault, and how soon.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "core/base/types.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

class LeadingTrials : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;

 protected:
  // Three or five nodes, with the timings of the world outside.
  Profile some_nodes() { return calm_profile(tape_.chance(300) ? 5 : 3); }
  // Three, with an election timeout that is far longer than an election.
  Profile patient_nodes();

  // The node that leads and knows what is committed; null if there is none, or while it hands over.
  Host* serving() const;
  // Waits until a leader serves, in a later term than this one.
  Host& next_leader(Term before);
  // Has an operator let this node lead.
  void have_lead(const Host& one);
  Question force_election(HostId node, const std::string& target = {}) const {
    return ask_as_admin(node, "POST", "/api/v1/admin/force-election",
                        target.empty() ? "" : R"({"target":")" + target + "\"}");
  }
  HostId one_of(const std::vector<HostId>& nodes) {
    return nodes.at(tape_.choose(static_cast<uint32_t>(nodes.size())));
  }
  // Tells the process to stop, and starts it again once it has.
  void stop_and_start(Host& one);
  // Ends all faults, and waits until all nodes are ready and have links to each other.
  void mend();

  // True as soon as it holds; false if it doesn't within this time.
  [[nodiscard]] bool within(Duration patience, const std::function<bool()>& holds);
  // `wrong` returns what is wrong; empty if all is true. News of other nodes may be a little old, so it is
  // enough if all is true in a moment.
  void expect_truth(const std::function<std::string()>& wrong);
  // The longest time that so many messages and writes to a log take, one after the other.
  Duration most_for(int64_t messages, int64_t writes) const {
    return messages * profile_.latency_max + writes * profile_.sync_max + std::chrono::milliseconds(20);
  }
  // Writes to a log that take longer are slow (core/node/transfer_policy.h).
  Duration slow_above() const;
  static std::string said(Duration time) { return std::to_string(in_ms(time)) + " ms"; }
};

}  // namespace patronus::sim
