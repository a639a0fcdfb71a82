// An administrator who takes snapshots and restores one now and then, or some of its namespaces, while other
// clients work and faults happen. Sessions must survive a restore, which the other clients check. The answers
// must be true: a restore that is reported as done is in the log at the reported revision. The checkers
// verify that the keys are then those of the snapshot, and that clients see one write of each key.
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

inline constexpr HostId kRestorerHost = 3001;

class Restorer {
 public:
  // `restored` returns true if a restore is committed at this revision.
  Restorer(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
           std::function<bool(uint64_t revision)> restored);
  Restorer(const Restorer&) = delete;
  Restorer& operator=(const Restorer&) = delete;

  Exchange& exchange() { return exchange_; }
  void start();
  // Starts nothing new.
  void finish() { finishing_ = true; }
  // How many restores were started, and how many were reported as done.
  uint64_t begun() const { return begun_; }
  uint64_t done() const { return done_; }

 private:
  void rest();
  void act();
  void log_in();
  void save();
  void restore();
  // Fields of the request; none to restore everything.
  std::string draw_selection();
  void look();
  void judge(const HttpAnswer& answer);
  void ask(HostId node, const std::string& request, std::function<void(const HttpAnswer&)> then);
  std::string authorization() const { return "Authorization: Bearer " + token_ + "\r\n"; }

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  Track& selections_;
  AnyNode any_node_;
  Trace& trace_;
  std::function<bool(uint64_t)> restored_;
  Exchange exchange_;
  bool finishing_ = false;
  std::string token_;
  HostId node_ = 0;       // keeps the snapshot and restores it
  std::string snapshot_;  // empty: none yet
  uint32_t looks_ = 0;    // status requests for the restore under way; 0: there is none
  uint64_t begun_ = 0;
  uint64_t done_ = 0;
};

}  // namespace patronus::sim
