// The agent's decisions: which answer of the nodes counts, and what the files of HAProxy and keepalived must
// contain. Nothing here touches the machine.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/base/values/address.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/protocols/tls/served.h"

namespace patronus::ctl::balancer {

using Wanted = contract::BalancerConfiguration;

// Succeeds if its texts may get into a configuration file. The functions below need that.
Result<> check_texts(const Wanted& cluster);

// The newest of the nodes' answers, with the newest revocations of all; nullopt if all are behind `known`.
[[nodiscard]] std::optional<Wanted> newest_of(const std::vector<Wanted>& answers, const Wanted& known);
// `present`, unless `offered` is newer. A node may have missed the latest list, and what was revoked must
// stay so.
[[nodiscard]] std::string newest_revocations(const std::string& present, const std::string& offered,
                                             const std::string& authorities);

[[nodiscard]] bool needs_own_certificate(const std::optional<tls::ServedInfo>& own,
                                         const std::vector<std::string>& names, int64_t now_s);

struct Site {
  Enrolment self = {};        // without a name if the load balancer is not enrolled
  std::string defaults = {};  // the content of /etc/default/haproxy
  std::string present = {};   // and of patronus.cfg
  bool has_shared_certificate = false;
  std::vector<Interface> interfaces = {};
  std::function<bool(const Address&)> is_free = {};
  uint64_t packaged_rules = 0;  // a hash of haproxy.cfg and login.lua
};

struct HaproxyPlan {
  std::string text;  // of patronus.cfg
  uint16_t redis_port = 0;
  std::vector<std::string> problems;
};
[[nodiscard]] HaproxyPlan plan_haproxy(const Wanted& cluster, const Site& site);
// Clients that ask for a name of the shared certificate get that, and all others the load balancer's own.
[[nodiscard]] std::string certificate_list();

struct KeepalivedPlan {
  std::optional<std::string> text;  // empty: keepalived must not run; nullopt: all stays as it is
  std::string problem = {};
};
[[nodiscard]] KeepalivedPlan plan_keepalived(const Wanted& cluster, const Site& site);

}  // namespace patronus::ctl::balancer
