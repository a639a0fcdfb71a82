// Finds problems of a cluster and their remedies, from what its nodes say about themselves and each other.
// `GET /cluster/findings` and `patronusctl doctor` both use it. Sends no requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/json/value.h"
#include "io/base/json/writer.h"

namespace patronus::findings {

struct DiskRoom {
  double free_bytes = 0;
  double size_bytes = 0;
};

struct NodeMemory {
  uint64_t bytes = 0;                     // the machine's, or the control group's limit if that is lower
  bool is_address_space_limited = false;  // it can map a checkpoint store only for the default quota
};

// What is known of one node, or of one endpoint that was asked.
struct Examined {
  std::string place;                 // the endpoint; empty if this node was not asked over one
  std::string node;                  // the node's id; empty if it didn't answer
  std::string error;                 // why it didn't answer
  std::string member;                // id of the member with this address, even if it didn't answer
  bool certificate_expired = false;  // whether that is why it didn't answer
  picojson::value status;            // /api/v1/cluster/status; null if unknown
  picojson::value ready;             // /health/ready?verbose
  picojson::value report;            // what it says about itself to the other nodes; null if unknown
  // Days until its first certificate expires; nullopt if unknown.
  std::optional<int64_t> certificate_days;
  // Days until its list of revoked certificates expires; nullopt if it has none.
  std::optional<int64_t> revocations_days;
  std::optional<DiskRoom> disk;      // with the data directory
  std::string backup_problem;        // of its off-site copies; empty if there is none
  std::optional<bool> has_backups;   // nullopt if unknown
  std::string file_system;           // of the data directory
  std::optional<NodeMemory> memory;  // nullopt if unknown
};

// kOk: advice, nothing is wrong. kWarning: something is, and the cluster works. kCritical: it doesn't.
enum class Severity : uint8_t { kOk, kWarning, kCritical };
[[nodiscard]] std::string_view severity_name(Severity severity);

struct Finding {
  Severity severity = Severity::kOk;
  std::string code;     // names the kind of problem, for programs: "no_quorum"
  std::string node;     // empty if it concerns the whole cluster
  std::string text;     // what is wrong
  std::string remedy;   // what helps; it ends with the command if there is one
  std::string command;  // solves the problem when it is run; empty if no command can
  // The command gives something up, such as a machine. The remedy says what to try before.
  bool is_last_resort = false;
  std::string alarm = {};  // of a problem of the network, not of the cluster: "warning" or "critical"
};

// The most serious first; empty if all is well.
[[nodiscard]] std::vector<Finding> find(const std::vector<Examined>& examined);

// The alarms come after the cluster's problems, and before its advice.
[[nodiscard]] std::vector<Finding> with_alarms(std::vector<Finding> found,
                                               const std::vector<Finding>& alarms);

// Redis clients can't write any more, and others only a little.
[[nodiscard]] bool is_quota_full(uint64_t state_bytes, uint64_t quota_bytes);

// Whole days from `now_s` until the first of these times, in Unix seconds. nullopt if there is none.
[[nodiscard]] std::optional<int64_t> days_until_first(const std::vector<double>& ends, int64_t now_s);

// Adds the array "findings" to an object.
void write(json::Writer& out, const std::vector<Finding>& findings);

}  // namespace patronus::findings
