// What every node says about its own health, so that any node can answer questions about all of them: its
// components, when its certificates expire, its memory, the room on its disk, and problems of its off-site
// copies.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/base/json/writer.h"
#include "io/contract/findings/findings.h"
#include "io/node/operations/schemas.h"
#include "io/protocols/http/message.h"
#include "io/services/cluster/node_status.h"

namespace patronus::api {

inline const Object kComponent{
    "Component",
    {{"name", kText},
     {"ok", kBoolean},
     {"reason", kText},
     {"since", kTime},
     {"excluded", optional(kBoolean), "It doesn't count for this request."},
     {"tolerated", optional(kBoolean), "It fails, but the node is ready."},
     {"code", optional(kText),
      "Of the component state: rebuilds, waits, mixed_programs, disputed_before, again or no_majority."}}};
// Adds the array "components" to an object. `excluded`: the component that a health check leaves out.
void write_components(json::Writer& out, const std::vector<ComponentView>& components,
                      std::string_view excluded = "");

// What a node reports about itself to the other nodes. Times are in Unix seconds.
struct OwnHealth {
  std::vector<ComponentView> components;
  std::vector<double> certificate_ends;
  std::optional<double> revocations_end{};  // when its list of revoked certificates expires
  std::optional<findings::DiskRoom> disk{};
  std::string backup_problem{};
  bool has_backups = false;
  std::string file_system{};      // of the data directory
  findings::NodeMemory memory{};  // 0 bytes: unknown
};
// Adds it to an object.
void write_health(json::Writer& out, const OwnHealth& health);

class NodeReports {
 public:
  // Keeps the latest report of a member. One that is no JSON object is ignored.
  void heard(const NodeId& from, const std::string& report, Instant now);
  // The reports that still count. `own` is this node's, of this moment.
  [[nodiscard]] std::map<NodeId, picojson::value> valid(const NodeId& self, const std::string& own,
                                                        Instant now) const;

 private:
  struct Heard {
    std::string report;  // as text, since most reports are never asked for
    Instant at;
  };
  std::map<NodeId, Heard> heard_;
};

// `status_json`: this node's full /api/v1/cluster/status.
[[nodiscard]] http::Response findings_response(const NodeId& self, const std::string& status_json,
                                               const std::map<NodeId, picojson::value>& reports,
                                               int64_t now_ms,
                                               const std::vector<findings::Finding>& alarms = {});

}  // namespace patronus::api
