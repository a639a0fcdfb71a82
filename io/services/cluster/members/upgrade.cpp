// The routes for rolling upgrades: the progress of the cluster version, and the hold that keeps a downgrade
// possible.
#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "core/node/node.h"
#include "core/node/upgrade.h"
#include "io/contract/cluster/upgrade.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

using contract::Speaker;

std::vector<Speaker> speakers_of(const NodeContext& node) {
  std::vector<Speaker> all;
  for (const auto& [id, member] : node.store.members().wanted()) {
    if (id == node.boot.id) {
      all.push_back({id, node.version, node.boot.protocol});
    } else if (node.reaches(id, member.incarnation)) {
      all.push_back({id, node.links.at(id).version, node.links.at(id).protocol});
    } else if (member.incarnation) {
      all.push_back({id, "", 0});
    }
  }
  return all;
}

// The highest version that any node supports. It includes this binary's newest version, even if
// PATRONUS_PROTOCOL_MAX limits this node.
protocol::Version highest_of(const std::vector<Speaker>& all) {
  protocol::Version highest = protocol::kNewest;
  for (const Speaker& speaker : all) highest = std::max(highest, speaker.speaks);
  return highest;
}

Step upgrade_response(const NodeContext& node) {
  const std::vector<Speaker> all = speakers_of(node);
  const protocol::Version version = node.store.version();
  const bool is_held = node.store.is_version_held();
  using State = contract::Upgrade::State;
  const State all_speak_more = is_held ? State::kHeld : State::kRising;
  const State some_speak_more = spoken_by_all(node) > version ? all_speak_more : State::kMixed;
  return respond_with(contract::Upgrade{.cluster_version = version,
                                        .held = is_held,
                                        .state = highest_of(all) > version ? some_speak_more : State::kDone,
                                        .nodes = all});
}

Step set_hold(ClusterService& node, const Call& call, bool holds) {
  return write_for(call, hold_version(holds), [&node](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kQuotaExceeded)
      return Problem::insufficient_storage("quota_exceeded",
                                           "not enough quota left to store the upgrade hold; delete a key, "
                                           "or start a node with PATRONUS_PROTOCOL_MAX=" +
                                               std::to_string(node.state.version()));
    if (result.outcome != Outcome::kOk) return write_problem(result);
    return upgrade_response(node.core.context());
  });
}

Step get_upgrade(ClusterService& node, Call&, Now) { return upgrade_response(node.core.context()); }

Step hold_upgrade(ClusterService& node, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  return set_hold(node, call, true);
}

// The hold stays if the version can't rise now. Otherwise it would rise later, when nobody expects it.
Step finish_upgrade(ClusterService& node, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::vector<Speaker> all = speakers_of(node.core.context());
  const protocol::Version version = node.state.version();
  std::string lacking;
  for (const Speaker& speaker : all) {
    if (speaker.speaks > version) continue;
    lacking += (lacking.empty() ? "node " : ", node ") + speaker.id +
               (speaker.speaks == 0 ? " is unreachable"
                                    : " only supports version " + std::to_string(speaker.speaks));
  }
  if (lacking.empty() || highest_of(all) <= version) return set_hold(node, call, false);
  return Problem::conflict("upgrade_pending", "can't finish the upgrade yet: " + lacking +
                                                  "; run the new patronusd on every node, without "
                                                  "PATRONUS_PROTOCOL_MAX");
}

const Operation kUpgradeOperations[] = {
    {.route = contract::kGetUpgrade,
     .id = "upgrade",
     .summary = "Get the cluster version and the version each node supports",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .since = protocol::kOldest,
     .is_diagnostic = true,
     .results = {{200, "The versions as seen by this node."}},
     .handler = get_upgrade},
    {.route = contract::kHoldUpgrade,
     .id = "holdUpgrade",
     .summary = "Hold the cluster at its current version so that any node can be downgraded",
     .freshness = Freshness::kAny,
     .results = {{200, "The cluster is held at the version in the response."}},
     .handler = hold_upgrade},
    {.route = contract::kFinishUpgrade,
     .id = "finishUpgrade",
     .summary = "Release the hold and raise the cluster version; this can't be undone",
     .description =
         "Returns 409 if a node runs an older release or is unreachable; the hold then remains in place.",
     .since = protocol::kOldest,
     .results = {{200, "The hold was released. The version is raised shortly afterwards."}},
     .errors = {409},
     .handler = finish_upgrade},
};

}  // namespace

std::span<const Operation> upgrade_operations() { return kUpgradeOperations; }

}  // namespace patronus::api
