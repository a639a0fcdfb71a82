// An operator who transfers leadership and drains nodes during the run. The answers must be true: a 200 names
// a leader of a later term, which the checkers know. A draining node must become unready and give up
// leadership.
#pragma once

#include <functional>
#include <string>

#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kOperatorHost = 3000;

class Operator {
 public:
  // `led` returns the leader of a term as the checkers saw it; empty if none yet.
  Operator(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
           std::function<std::string(uint64_t term)> led);
  Operator(const Operator&) = delete;
  Operator& operator=(const Operator&) = delete;

  Exchange& exchange() { return exchange_; }
  bool idle() const { return exchange_.idle(); }
  // Asks a node for a leadership transfer, with or without a named target.
  void force_election();
  // Drains a node, or ends its drain.
  void drain(HostId node, bool on);
  uint64_t moved() const { return moved_; }
  uint64_t refused() const { return refused_; }

 private:
  void log_in_or(std::function<void()> act);
  void judge(const std::string& target, const HttpAnswer& answer);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Trace& trace_;
  std::function<std::string(uint64_t)> led_;
  Exchange exchange_;
  std::string token_;
  uint64_t moved_ = 0;
  uint64_t refused_ = 0;
};

}  // namespace patronus::sim
