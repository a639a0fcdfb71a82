#include "core/state/members/replicas.h"

#include <utility>
#include <variant>

namespace patronus {

WriteResult Replicas::apply(const ReplicaOp& op, Index at, const Stamp&) {
  if (const auto* forget = std::get_if<ForgetReplicaOp>(&op)) {
    const Replica* known = all_.find(forget->id);
    if (known == nullptr || known->admitted != forget->admitted) return refused(Outcome::kNotFound);
    all_.erase(forget->id);
    return done(forget->id);
  }
  const auto& admit = std::get<AdmitReplicaOp>(op);
  if (find(admit.id, admit.incarnation) != nullptr) return done(admit.id);
  if (!all_.contains(admit.id) && all_.size() >= limits::kReplicasMax) return refused(Outcome::kLimitReached);
  all_.put(admit.id, {admit.incarnation, admit.api_address, at});
  return done(admit.id);
}

void Replicas::forget_all() { all_.clear(); }

const Replica* Replicas::find(const NodeId& id, Incarnation incarnation) const {
  const Replica* known = all_.find(id);
  return known != nullptr && known->incarnation == incarnation ? known : nullptr;
}

std::vector<Incarnation> Replicas::origins() const {
  std::vector<Incarnation> origins;
  origins.reserve(all_.size());
  for (const auto& [id, replica] : all()) origins.push_back(replica.origin());
  return origins;
}

bool Replicas::load(const NodeId& id, Replica replica, const Loading& how) {
  if (!is_node_id(id) || !replica.incarnation || replica.admitted > how.applied ||
      all_.size() >= limits::kReplicasMax)
    return false;
  all_.put(id, std::move(replica));
  return true;
}

}  // namespace patronus
