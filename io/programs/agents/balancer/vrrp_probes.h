// Tests whether VRRP passes between the load balancers. keepalived sends only from the holder of the virtual
// IP address, so a firewall that drops the others' packets would go unnoticed until a failover.
#pragma once

#include <vector>

#include "core/base/network.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {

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

}  // namespace patronus::ctl::balancer
