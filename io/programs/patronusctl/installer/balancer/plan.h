// The decisions of the load balancer's agent: which node's response to apply, and what the files of HAProxy
// and keepalived must contain. Nothing here changes the machine.
//
// Wanted is the configuration that the cluster sends. A Site describes the local machine. A plan is the file
// content that follows from both.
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

// Checks that all strings from the cluster are safe to write into a configuration file. Call it before the
// functions below.
Result<> check_texts(const Wanted& cluster);

// The newest of the nodes' responses, with the newest revocation list among them; nullopt if all responses
// are older than `known`.
[[nodiscard]] std::optional<Wanted> newest_of(const std::vector<Wanted>& responses, const Wanted& known);
// Returns the revocation list `offered` if it is newer, and otherwise `present`. A node may have missed the
// latest list, and a revoked certificate must stay revoked.
[[nodiscard]] std::string newest_revocations(const std::string& present, const std::string& offered,
                                             const std::string& authorities);

[[nodiscard]] bool needs_own_certificate(const std::optional<tls::ServedInfo>& own,
                                         const std::vector<std::string>& names, int64_t now_s);

struct Site {
  Enrolment self = {};        // without a name if the load balancer is not enrolled
  std::string defaults = {};  // the content of /etc/default/haproxy
  std::string present = {};   // the current content of patronus.cfg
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
// The content of HAProxy's crt-list. A client whose SNI name matches the shared certificate gets that
// certificate. All other clients get the load balancer's own certificate.
[[nodiscard]] std::string certificate_list();

struct KeepalivedPlan {
  std::optional<std::string> text;  // empty: keepalived must not run; nullopt: all stays as it is
  std::string problem = {};
};
[[nodiscard]] KeepalivedPlan plan_keepalived(const Wanted& cluster, const Site& site);

}  // namespace patronus::ctl::balancer
