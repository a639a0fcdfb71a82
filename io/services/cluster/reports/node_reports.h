// What every node says about its own health, so that any node can answer questions about all of them: its
// components, when its certificates expire, its memory, the room on its disk, and problems of its off-site
// copies.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/contract/findings/findings.h"

namespace patronus::api {

using ReportsById = std::map<NodeId, contract::NodeReport>;

class NodeReports {
 public:
  // Keeps the latest report of a member. One that is no JSON object is ignored.
  void heard(const NodeId& from, const std::string& report, Instant now);
  // The reports that still count.
  [[nodiscard]] ReportsById valid(Instant now) const;
  // One of them as JSON, also with the fields that only its node's release knows; "null" if there is none.
  [[nodiscard]] std::string as_sent(const NodeId& id, Instant now) const;
  // From the node's latest report. They outlast it, since a node that keeps crashing is often down.
  [[nodiscard]] std::optional<contract::Restarts> restarts_of(const NodeId& id, Instant now) const;
  // From the node's report, if that still counts; otherwise null. Valid until the next call of heard().
  [[nodiscard]] const contract::ClientExperience* clients_of(const NodeId& id, Instant now) const;

  // Call this once per report interval, with the other nodes that should be sending reports.
  void expect_from(const std::vector<NodeId>& senders, Instant now);
  // True if the node has had no valid report at several calls of expect_from() in a row. Counting calls and
  // not time avoids a false alarm when either node has just started, or this process was suspended.
  [[nodiscard]] bool is_missing(const NodeId& id) const;

 private:
  struct Heard {
    std::string report;  // as text, since most reports are never asked for
    Instant at;
    std::optional<contract::Restarts> restarts;
    // Parsed once, since anybody can ask for the status that needs it.
    mutable std::optional<contract::ClientExperience> clients = std::nullopt;
  };
  // Null unless the node's report still counts.
  const Heard* valid_of(const NodeId& id, Instant now) const;

  std::map<NodeId, Heard> heard_;
  std::map<NodeId, size_t> missed_;  // calls of expect_from() in a row without a valid report
  Instant next_count_;
};

// `status` is this node's complete one.
[[nodiscard]] std::vector<findings::Finding> findings_in(const NodeId& self,
                                                         const contract::ClusterStatus& status,
                                                         const ReportsById& reports, int64_t now_ms);

}  // namespace patronus::api
