// A client that watches the keys that others write. It often reconnects to another node and resumes after the
// last event. Every change must arrive exactly once, in order.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kWatcherHost = 3060;

class Watcher {
 public:
  // The keys that an entry changed, and whether each exists since. nullopt if the entry restored a snapshot:
  // no watch may continue past it.
  using Changes = std::map<std::string, bool>;
  using ChangesIn = std::function<const std::map<uint64_t, std::optional<Changes>>&()>;  // by revision

  Watcher(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
          ChangesIn committed);
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  Exchange& exchange() { return exchange_; }
  void start();
  // Makes it start nothing new.
  void finish() { finishing_ = true; }
  // The number of changes received, and of streams that resumed an earlier one.
  uint64_t received() const { return received_; }
  uint64_t resumed() const { return resumed_; }

 private:
  void rest();
  void log_in();
  void watch();
  void take(const std::string& bytes);
  bool take_chunk();
  void take_event(const std::string& event);
  void check(uint64_t revision);
  void refused(const std::string& head);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Trace& trace_;
  ChangesIn committed_;
  Exchange exchange_;
  bool finishing_ = false;
  std::string token_;
  std::string input_;                    // bytes not decoded yet
  std::string text_;                     // decoded chunks: events not handled yet
  bool is_open_ = false;                 // the response headers were read
  uint64_t seen_ = 0;                    // the last event id; 0 before the first
  std::map<uint64_t, Changes> changes_;  // after seen_, by revision
  uint64_t received_ = 0;
  uint64_t resumed_ = 0;
};

}  // namespace patronus::sim
