// Connects to the other load balancers and to the virtual IP address as a client would, on a thread of its
// own.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "core/base/network.h"
#include "io/contract/cluster/balancer_probes.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {

// Tests whether VRRP passes between the load balancers. keepalived sends only from the holder of the virtual
// IP address, so a firewall that drops the others' packets would go unnoticed until a failover.
class VrrpProbes {
 public:
  // `own` is the address from which keepalived talks to the others.
  explicit VrrpProbes(const Network& own);

  // False without CAP_NET_RAW, or if this machine lacks that address.
  [[nodiscard]] bool is_open() const { return socket_.is_open(); }
  void send(const Network& peer) const;
  // The senders of the probes and advertisements that have arrived since the last call.
  [[nodiscard]] std::vector<Network> heard() const;

 private:
  File socket_;
};

class PeerProbes {
 public:
  struct Task {
    std::string cluster_id;
    std::vector<contract::ProbeTarget> targets = {};
    std::optional<Network> vrrp_from = {};  // nullopt: there is no virtual IP address
  };

  PeerProbes();

  // Sets what to probe, starting with the next round.
  void assign(Task task);
  // Sets `results` and `sends_vrrp`, by the latest round.
  void fill(contract::BalancerProbes& report);

 private:
  using Clock = std::chrono::steady_clock;
  struct PortHistory {
    bool was_open = false;
    std::optional<Clock::time_point> closed_since;
  };
  struct TargetHistory {
    std::map<uint64_t, PortHistory> ports;
    unsigned foreign_responses = 0;
    Clock::time_point foreign_at = {};            // the time of the last foreign response
    std::optional<Clock::time_point> vrrp_heard;  // when VRRP was last received, or first expected
    uint64_t round = 0;                           // the last round that probed this target
  };

  void run(const std::stop_token& stop);
  std::vector<contract::ProbeResult> probe_all(const Task& task);
  void exchange_vrrp(const Task& task);
  static contract::ProbeResult probe(const contract::ProbeTarget& target, const std::string& cluster_id,
                                     TargetHistory& history);

  // Only the thread uses these three.
  std::map<std::string, TargetHistory> histories_;  // by address
  std::optional<VrrpProbes> vrrp_;
  uint64_t round_ = 0;

  std::mutex mutex_;  // guards the members below
  std::condition_variable_any ended_;
  Task task_;
  std::vector<contract::ProbeResult> results_;
  Clock::time_point results_at_;
  bool sends_vrrp_ = false;
  std::jthread thread_;  // last, since it uses the other members
};

}  // namespace patronus::ctl::balancer
