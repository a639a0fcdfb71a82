// The list of read replicas: the leader sends them its log, and accepts the writes that they forward. They
// are not members: no commit waits for them, and nothing of a replica remains once it is removed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/types.h"
#include "core/raft/entry.h"
#include "core/state/members/replica_ops.h"
#include "core/state/result.h"
#include "core/state/row_table.h"

namespace patronus {

struct Replica {
  Incarnation incarnation;
  std::string api_address;
  Index admitted;

  // The value that the replica uses as Origin::incarnation of its writes. It differs for each admission, so a
  // write from before a removal is refused even if the replica is admitted again.
  [[nodiscard]] Incarnation origin() const {
    return MUTANT(kSameOriginAgain) ? incarnation : Incarnation{~admitted.value};
  }

  void serialize(auto& ar) {
    ar(incarnation);
    ar(api_address, limits::kAddressBytesMax);
    ar(admitted);
  }
  friend bool operator==(const Replica&, const Replica&) = default;
};

class Replicas : public TableComponent<Replicas> {
 public:
  static auto tables(auto& replicas) { return std::tie(replicas.all_); }

  // kLimitReached: there are kReplicasMax already. kNotFound: this admission has ended already.
  WriteResult apply(const ReplicaOp& op, Index at, const Stamp&);
  // Removes all replicas, when a new cluster is forced from a lost cluster's state.
  void forget_all();

  [[nodiscard]] const std::map<NodeId, Replica>& all() const { return all_.rows(); }
  // Null unless this process is admitted.
  [[nodiscard]] const Replica* find(const NodeId& id, Incarnation incarnation) const;
  [[nodiscard]] std::vector<Incarnation> origins() const;
  // Changes whenever the list does.
  [[nodiscard]] uint64_t version() const { return all_.hash(); }

  bool load(const NodeId& id, Replica replica, const Loading& how);

 private:
  RowTable<RowKind::kReplica, std::map<NodeId, Replica>> all_;
};

}  // namespace patronus
