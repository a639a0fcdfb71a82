#include "io/programs/patronusctl/commands/cluster/network_table.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/cluster_status.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

struct NetworkReport {
  BODY();
  std::vector<contract::NodeLinks> FIELD(network);
  std::optional<uint64_t> FIELD(failure_tolerance);
};

std::string tenths_of_ms(uint64_t us) {
  const uint64_t tenths = (us + 99) / 100;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " ms";
}

std::string link_cell(const contract::LinkView* link) {
  if (link == nullptr || link->state == LinkState::kUnknown) return "unknown";
  if (link->state == LinkState::kDown) return "down";
  const std::string time = tenths_of_ms(link->round_trip_us.value_or(0));
  return link->state == LinkState::kUp ? time : time + ", " + shown(link->stalled_percent) + " % stalled";
}

void print_matrix(const contract::ClusterStatus& status) {
  std::vector<contract::NodeView> members = status.nodes;
  std::erase_if(members, [](const auto& node) { return node.is_replica() || node.state == "expected"; });
  std::vector<std::string> names{"FROM"};
  Table rows;
  for (const contract::NodeView& from : members) {
    names.push_back("TO " + from.id);
    std::vector<std::string>& row = rows.emplace_back(1, from.id);
    for (const contract::NodeView& to : members)
      row.push_back(to.id == from.id ? "-" : link_cell(status.link(from.id, to.id)));
    const auto own = std::ranges::find(status.network, from.id, &contract::NodeLinks::node);
    row.push_back(own == status.network.end() ? "unknown"
                  : own->sync_us              ? tenths_of_ms(*own->sync_us)
                                              : "idle");
  }
  names.emplace_back("DISK SYNC");
  print_table(names, rows);
}

}  // namespace

int show_network(Cluster& cluster) {
  const auto reply = status_of(cluster);
  if (reply.status != 200) return explain(reply);
  const contract::ClusterStatus& status = *reply;
  if (!status.is_complete()) {
    print_error("you must be logged in to see the network links; " + how_to_see_more(accepts_logins(status)));
    return kNotAllowed;
  }
  cluster.printer().result(contract::to_json(NetworkReport{status.network, status.failure_tolerance}), [&] {
    print_matrix(status);
    const std::string spare = shown(status.failure_tolerance);
    print_line("\nMean round-trip times over the last 30 probes. " +
               (status.healthy
                    ? "The cluster tolerates " + spare + (spare == "1" ? " node failure." : " node failures.")
                    : "The cluster is not accepting writes; see patronusctl doctor."));
  });
  const auto has_fault = [](const contract::NodeView& node) {
    return !node.healthy || node.link_down || node.slow_network || node.slow_disk;
  };
  return !status.healthy ? kNoQuorum : std::ranges::any_of(status.nodes, has_fault) ? kDegraded : kOk;
}

}  // namespace patronus::ctl
