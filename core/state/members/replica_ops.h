// Operations on the list of replicas, as they are in the log. Only the leader proposes them
// (core/node/replica_feed.h).
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"

namespace patronus {

// Admits a replica. It replaces any other incarnation with this id.
struct AdmitReplicaOp {
  static constexpr uint8_t kTag = 0;
  NodeId id;
  Incarnation incarnation;
  std::string api_address;

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar(incarnation);
    ar.check(is_node_id(id) && incarnation);
    ar(api_address, limits::kAddressBytesMax);
    ar.needs(protocol::kReplicas);
  }
  friend bool operator==(const AdmitReplicaOp&, const AdmitReplicaOp&) = default;
};

struct ForgetReplicaOp {
  static constexpr uint8_t kTag = 1;
  NodeId id;
  Index admitted;  // the index of the admission to end; a later admission is not affected

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar(admitted);
    ar.needs(protocol::kReplicas);
  }
  friend bool operator==(const ForgetReplicaOp&, const ForgetReplicaOp&) = default;
};

using ReplicaOp = std::variant<AdmitReplicaOp, ForgetReplicaOp>;

}  // namespace patronus
