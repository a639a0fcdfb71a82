// What every node says about its own health, so that any node can answer questions about all of them: its
// components, when its certificates expire, its memory, the room on its disk, and problems of its off-site
// copies.
#pragma once

#include <map>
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

 private:
  struct Heard {
    std::string report;  // as text, since most reports are never asked for
    Instant at;
  };
  std::map<NodeId, Heard> heard_;
};

// `status` is this node's complete one.
[[nodiscard]] std::vector<findings::Finding> findings_in(const NodeId& self,
                                                         const contract::ClusterStatus& status,
                                                         const ReportsById& reports, int64_t now_ms);

}  // namespace patronus::api
