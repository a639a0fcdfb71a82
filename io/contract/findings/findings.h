// Finds problems of a cluster and their remedies, from what its nodes say about themselves and each other.
// Nodes use it for `GET /cluster/findings`, and `patronusctl doctor` for the nodes that it contacts itself.
// Sends no requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/cluster_status.h"
#include "io/contract/cluster/events.h"

namespace patronus::findings {

struct NodeMemory {
  uint64_t bytes = 0;                     // its limit
  bool is_address_space_limited = false;  // it can map a checkpoint store only for the default quota
};

// What is known of one node, or of one endpoint that was asked.
struct Examined {
  std::string place;                 // the endpoint; empty if this node was not asked over one
  std::string node;                  // the node's id; empty if it didn't answer
  std::string error;                 // why it didn't answer
  std::string member;                // id of the member with this address, even if it didn't answer
  bool certificate_expired = false;  // whether that is why it didn't answer
  std::optional<contract::ClusterStatus> status;
  contract::NodeReport report;  // blank if unknown
};

// kOk: advice, nothing is wrong. kWarning: something is, and the cluster works. kCritical: it doesn't.
enum class Severity : uint8_t { kOk, kWarning, kCritical };

struct Finding {
  BODY("Finding");
  Severity FIELD_OR(
      severity, Severity::kOk, contract::one_of("ok warning critical"),
      "ok: advisory only. warning: there is a problem, but the cluster is operational. critical: the "
      "cluster is not operational.");
  std::string FIELD(code, "The problem type, for example no_quorum.");
  std::string FIELD(node, contract::kOrNull);  // empty if it concerns the whole cluster
  std::string FIELD(text);                     // what is wrong
  std::string FIELD(remedy, "The suggested fix. Ends with the command, if there is one.");
  std::string FIELD(command, contract::kOrNull, "A command that fixes the problem.");
  bool FIELD_AS("last_resort", is_last_resort, contract::kOptional,
                "The command is destructive, for example it removes a machine; try the other steps in the "
                "remedy first. Omitted if false.");
  std::string FIELD(
      alarm, contract::optional(contract::one_of("warning critical")),
      "Set for alarms about sites or policies (/api/v1/alarms). Their severity is ok because the "
      "cluster itself is healthy.");
  contract::EventSubject subject = {};  // for its event, if it is about something other than a node
};

struct FindingList {
  BODY();
  std::vector<Finding> FIELD(findings);
};

constexpr contract::Route<FindingList> kGetFindings{"/api/v1/cluster/findings"};

// The most serious first; empty if all is well. `now_s` is in Unix seconds.
[[nodiscard]] std::vector<Finding> find(const std::vector<Examined>& examined, int64_t now_s);

// The node whose complete status says most: the leader, or else a node that has one. Null if no node has
// returned its complete status.
[[nodiscard]] const Examined* best_informed(const std::vector<Examined>& examined);

// Whether the nodes' findings cover this member. They don't without a majority, if the member is cut off, or
// if it is still joining and may send no reports yet.
[[nodiscard]] bool is_covered(const contract::ClusterStatus& status, const NodeId& id);

// Completes the findings that best_informed() has gathered with what only a client sees: problems of its
// endpoints, and of the nodes that it reaches although the cluster's findings don't cover them.
[[nodiscard]] std::vector<Finding> with_client_view(std::vector<Finding> gathered,
                                                    const std::vector<Examined>& examined, int64_t now_s);

// The alarms come after the cluster's problems, and before its advice.
[[nodiscard]] std::vector<Finding> with_alarms(std::vector<Finding> found,
                                               const std::vector<Finding>& alarms);

// Redis clients can't write any more, and others only a little.
[[nodiscard]] bool is_quota_full(uint64_t state_bytes, uint64_t quota_bytes);

// Whole days from `now_s` until the first of these times, in Unix seconds. nullopt if there is none.
[[nodiscard]] std::optional<int64_t> days_until_first(const std::vector<double>& ends, int64_t now_s);

}  // namespace patronus::findings
