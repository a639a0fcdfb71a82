// The cluster's version, and the weights by which a new program gets few clients at first.
#pragma once

#include <string>
#include <vector>

#include "io/contract/cluster/nodes.h"
#include "io/contract/route.h"

namespace patronus::contract {

// Why a cluster below protocol::kPrevious serves no clients, and what helps.
[[nodiscard]] inline std::string version_too_old(protocol::Version cluster) {
  return "the cluster is at version " + std::to_string(cluster) + " and serves clients from version " +
         std::to_string(protocol::kPrevious) +
         " on. Start every member with this release, or remove the lost ones with `patronusctl node remove "
         "NODE`; "
         "if the version is held, run `patronusctl upgrade finish`";
}

struct Speaker {
  std::string id = {};
  std::string program = {};
  protocol::Version speaks = 0;  // 0: unknown

  Object table() {
    return {{"id", id},
            {"program", program, kOrNull,
             "The node's patronusd version, or null if the responding node can't reach it."},
            {"speaks", speaks, kOrNull, "The highest cluster version that the node supports."}};
  }
};

struct Upgrade {
  enum class State : uint8_t { kUnknown, kDone, kMixed, kHeld, kRising };

  protocol::Version cluster_version = 0;
  bool held = false;
  State state = State::kUnknown;
  std::vector<Speaker> nodes = {};

  Object table() {
    return {"Upgrade",
            {{"cluster_version", cluster_version,
              "Any release that supports this version can still run in the cluster."},
             {"held", held, "Whether automatic increases of the cluster version are on hold."},
             {"state", state, one_of("done mixed held rising", State::kDone),
              "done: no node supports a higher version. mixed: only some nodes do. held: all nodes do, but "
              "the upgrade is on hold. rising: all nodes do, and there is no hold."},
             {"nodes", nodes}}};
  }
};

struct WeightChange {
  uint64_t weight = 0;

  Object table() { return {{"weight", weight, integer(0, kFullWeight)}}; }
};

struct NodeWeight {
  std::string node = {};
  uint64_t weight = 0;

  Object table() {
    return {
        "NodeWeight",
        {{"node", node}, {"weight", weight, "Relative to the other nodes, whose default weight is 100."}}};
  }
};

constexpr Route<Upgrade> kGetUpgrade{"/api/v1/cluster/upgrade"};
constexpr Route<Upgrade> kHoldUpgrade{"/api/v1/cluster/upgrade/hold", Method::kPost};
constexpr Route<Upgrade> kFinishUpgrade{"/api/v1/cluster/upgrade/finish", Method::kPost};
constexpr Route<NodeWeight> kGetWeight{"/health/weight"};
constexpr Route<NodeWeight, WeightChange> kPutWeight{"/api/v1/cluster/nodes/{id}/weight", Method::kPut};

}  // namespace patronus::contract
