// Combines the views of several nodes, and of a client, into one list of findings.
#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

// A node can't see these problems of a client's endpoints.
constexpr auto kEndpointFindings =
    std::to_array<std::string_view>({"unreachable", "certificate_expired", "no_cluster", "several_clusters"});

}  // namespace

const Examined* best_informed(const std::vector<Examined>& examined) {
  const Examined* best = nullptr;
  std::pair<bool, bool> best_rank;
  for (const Examined& entry : examined) {
    if (!entry.status || !entry.status->is_complete()) continue;
    const std::pair<bool, bool> rank{entry.status->healthy, entry.status->leader == entry.node};
    if (best != nullptr && rank <= best_rank) continue;
    best = &entry;
    best_rank = rank;
  }
  return best;
}

bool is_covered(const contract::ClusterStatus& status, const NodeId& id) {
  const contract::NodeView* member = status.node(id);
  return status.healthy && member != nullptr && member->healthy && !member->awaits_vote();
}

std::vector<Finding> with_client_view(std::vector<Finding> gathered, const std::vector<Examined>& examined,
                                      int64_t now_s) {
  std::vector<Finding> seen = find(examined, now_s);
  const Examined* source = best_informed(examined);
  if (source == nullptr || !source->status) return seen;
  const contract::ClusterStatus& status = *source->status;
  std::set<NodeId> uncovered;  // and reached by the client
  for (const Examined& entry : examined) {
    const NodeId& id = entry.certificate_expired ? entry.member : entry.node;
    if (!id.empty() && !is_covered(status, id)) uncovered.insert(id);
  }
  std::erase_if(seen, [&](const Finding& finding) {
    return status.healthy && !uncovered.contains(finding.node) &&
           std::ranges::count(kEndpointFindings, finding.code) == 0;
  });
  std::erase_if(gathered, [&](const Finding& finding) {
    const auto is_same = [&](const Finding& other) {
      return other.code == finding.code && other.node == finding.node;
    };
    // The other nodes see only silence, and the client sees its cause.
    return (finding.code == "silent" && uncovered.contains(finding.node)) ||
           std::ranges::any_of(seen, is_same);
  });
  std::ranges::move(gathered, std::back_inserter(seen));
  sort_by_urgency(seen);
  return seen;
}

}  // namespace patronus::findings
