// What clients have experienced lately: where the time of their requests goes, and what was refused. Each
// node reports it for its own clients, and the cluster's status has the sum.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

struct LatencySplit {
  BODY("LatencySplit");
  uint64_t FIELD(requests, "The number of requests. The other fields are their mean times.");
  double FIELD(waiting_ms, "Queued behind other requests, or held back by a limit.");
  double FIELD(disk_ms, "Waiting for the disk of the node that received the request.");
  double FIELD(replication_ms, "Waiting for the network and for the other nodes, including their disks.");
  double FIELD(execution_ms, "CPU time, estimated from work counters. Includes the time of scripts.");

  [[nodiscard]] double total_ms() const { return waiting_ms + disk_ms + replication_ms + execution_ms; }
  // Includes the requests of `other` in the means.
  void add(const LatencySplit& other);
  // For example "91.0 ms on average: 2.0 waiting, 84.1 disk, 4.8 replication, 0.1 execution".
  [[nodiscard]] std::string text() const;
};

enum class QuotaScope : uint8_t { kCluster, kApplication, kNamespace };

struct RefusedWrites {
  BODY("RefusedWrites");
  QuotaScope FIELD_OR(scope, QuotaScope::kCluster, one_of("cluster application namespace"),
                      "Whose quota it is.");
  std::string FIELD(name, kOptional, "The application or namespace.");
  uint64_t FIELD(count, "Writes refused since the shortage began.");
  uint64_t FIELD(bytes);
  uint64_t FIELD(quota_bytes);
  bool FIELD(evicts, kOptional, "True if eviction is on, but can't free enough space; otherwise omitted.");
};

struct OldTokenUse {
  BODY("OldTokenUse");
  std::string FIELD(application, "For a token without an application, its name with the prefix `token:`.");
  uint64_t FIELD(count, "Refused logins and requests.");
};

struct ClientExperience {
  BODY("ClientExperience");
  std::optional<LatencySplit> FIELD(writes, kOptional,
                                    "The writes of the last minute. Omitted if there were none.");
  std::optional<LatencySplit> FIELD(
      slow_writes, kOptional,
      "The latest writes at nodes where most writes have taken 50 ms or more for at least 20 s. Omitted if "
      "there is no such node.");
  std::vector<RefusedWrites> FIELD(refused_writes, kOptional,
                                   "Quotas that have refused writes and still lack the space for them.");
  std::vector<OldTokenUse> FIELD(old_tokens, kOptional,
                                 "Applications with clients that have used an expired, replaced or revoked "
                                 "token in the last 10 minutes.");

  // Adds what another node's clients have experienced.
  void add(const ClientExperience& other);
  // Null unless the cluster's own quota refuses writes.
  [[nodiscard]] const RefusedWrites* refused_by_cluster() const;
};

}  // namespace patronus::contract
