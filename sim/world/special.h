// How one simulated machine differs from the others. Trials set it; most machines are as this says.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "io/services/cluster/enrolment/joins.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

struct Special {
  // Settings, from its next start on.
  bool auto_join = true;                          // PATRONUS_AUTO_JOIN
  std::optional<api::NodeAuthority> authority{};  // PATRONUS_NODE_CA
  std::string trusted_proxies{};                  // PATRONUS_TRUSTED_PROXIES, for machines that join
  bool lists_revocations = true;                  // PATRONUS_TLS_CRL
  bool is_replica = false;                        // PATRONUS_ROLE
  std::vector<std::string_view> secrets{
      kClusterSecret};                // PATRONUS_CLUSTER_SECRET; also after Host::reload()
  std::set<uint32_t> cloned_peers{};  // whose clones it dials instead
  // At once.
  bool speaks_https = true;
  bool may_be_given_up = false;    // its cluster may be abandoned; then it stops
  bool is_unchecked = false;       // it may stop or quarantine its disk for any reason
  bool loses_database = true;      // now and then, by chance
  uint32_t failing_snapshots = 0;  // this many can't be made

  // It has stopped because it was removed or its cluster was abandoned.
  bool was_given_up = false;
  // How often its disk was too full for a part of another node's state.
  uint64_t parts_refused = 0;
};

}  // namespace patronus::sim
