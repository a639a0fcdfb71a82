// Operations that say which nodes should belong to the cluster, as they are in the log. They only record what
// is wanted. The leader then changes the configuration (core/node/membership.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"

namespace patronus {

// For `admitted_by`, which is for people: no decision depends on it.
[[nodiscard]] inline std::string by_user(std::string_view id) { return std::string("user ").append(id); }

// Admits a node that has connected, or that is expected. If the state has another data directory under the
// id, that disk was wiped or replaced, and is removed first. With `replaces` equal to `incarnation`, it
// changes the addresses of a known node.
struct AdmitNodeOp {
  static constexpr uint8_t kTag = 0;
  NodeId id;
  Incarnation incarnation;  // 0: any empty node that comes with this id
  std::string peer_address;
  std::string api_address;
  std::string admitted_by;  // a node's id, or by_user()
  Incarnation replaces;     // the data directory under this id that the proposing node knows; 0: none

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar.check(is_node_id(id));
    ar(incarnation);
    ar(peer_address, limits::kAddressBytesMax);
    ar(api_address, limits::kAddressBytesMax);
    ar(admitted_by, limits::kAdmittedByBytesMax);
    ar(replaces);
  }
  friend bool operator==(const AdmitNodeOp&, const AdmitNodeOp&) = default;
};
// Removes a node for good: its data directory can't come back.
struct RemoveNodeOp {
  static constexpr uint8_t kTag = 1;
  NodeId id;
  bool force = false;  // allowed as long as a voter remains

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar.check(is_node_id(id));
    ar(force);
  }
  friend bool operator==(const RemoveNodeOp&, const RemoveNodeOp&) = default;
};

// The node quarantines its data directory, starts with an empty one, and receives everything from the others.
struct ReinitNodeOp {
  static constexpr uint8_t kTag = 2;
  NodeId id;
  Incarnation diverged{};  // only if the node still has this data directory, whose state differs; 0: any

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar.check(is_node_id(id));
    ar.added(protocol::kComparison, diverged);
  }
  friend bool operator==(const ReinitNodeOp&, const ReinitNodeOp&) = default;
};

using MemberOp = std::variant<AdmitNodeOp, RemoveNodeOp, ReinitNodeOp>;

}  // namespace patronus
