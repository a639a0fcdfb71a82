#include "io/services/etcd/read_view.h"

#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/leases/lease_ops.h"

namespace patronus::etcd {

ReadView::ReadView(const StateView& store, std::string_view ns)
    : store_(&store), ns_(ns), revision_(store.applied()), lease_ms_(store.kv().lease_ms()) {
  const Keys::Due& due = store.kv().due();
  may_hide_ = !due.empty() && due.begin()->first <= lease_ms_;
}

// Remembers which leases had expired when the read began. A lease with ends_by_entry
// (core/state/kv/leases/lease_ends.h) doesn't count: it lives until a log entry deletes it together with its
// keys.
void ReadView::keep() {
  for (const Item& lease : store_->kv().space(kLeaseNamespace).expiring) {
    if (lease.expires_lease_ms() > lease_ms_) break;
    meter().add(limits::kRedisFindWork);
    if (StoredLease::of(lease.view().value).ends_by_entry) continue;
    if (const std::optional<LeaseId> id = lease_id(lease.key())) ended_.insert(*id);
  }
}

Result<KeysAt, Error> ReadView::keys(const RangeRequest& request, const KeyRange& part) const {
  const bool is_past = request.revision > 0;
  const Index index = is_past ? Index{static_cast<uint64_t>(request.revision)} : revision_;
  if (index > revision_) return future_revision();
  if (!is_past && store_->applied() == revision_) return KeysAt(store_->kv(), ns_, part);
  if (std::optional<KeysAt> past = store_->keys_at(ns_, part, index)) return std::move(*past);
  return is_past ? compacted() : keys_have_changed();
}

bool ReadView::hides(const RangeRequest& request, const KeyView& key) const {
  if (!may_hide_ || request.revision > 0) return false;
  return (key.expires_lease_ms != 0 && key.expires_lease_ms <= lease_ms_) || ended_.contains(key.lease);
}

std::optional<size_t> ReadView::count(const RangeRequest& request, const KeysAt& keys) const {
  return may_hide_ && request.revision <= 0 ? std::nullopt : keys.count_stored();
}

}  // namespace patronus::etcd
