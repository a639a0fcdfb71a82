#include "core/state/kv/leases/lease_ends.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/limits.h"
#include "core/state/kv/long_deletion.h"
#include "core/state/kv/long_job.h"

namespace patronus {
namespace {

class LeaseEnd final : public LongJob {
 public:
  explicit LeaseEnd(LeaseId id) : id_(id) {}

  [[nodiscard]] std::unique_ptr<LongJob> copy() const override { return std::make_unique<LeaseEnd>(*this); }
  [[nodiscard]] std::optional<WriteResult> step(Transaction& keys) override {
    const Leases leases(keys.keys());
    const Attachment* next = MUTANT(kKeepKeysOfLeases) ? nullptr : leases.first_of(id_);
    for (size_t left = deleted_per_step(); left > 0 && next != nullptr; --left, next = leases.first_of(id_))
      keys.remove(std::string(next->ns), next->item.key());
    keys.commit();
    return next == nullptr ? std::optional(done(to_hex(id_.value))) : std::nullopt;
  }

 private:
  LeaseId id_;
};

// The client namespaces in which the lease has keys. It stops after limits::kLeaseNamespacesMax + 1.
std::vector<std::string> namespaces_of_lease(LeaseId id, const Keys& keys) {
  std::vector<std::string> names;
  const Keys::Attachments& all = keys.attachments();
  for (auto at = all.lower_bound({id, "", ""});
       at != all.end() && at->item.lease() == id && names.size() <= limits::kLeaseNamespacesMax;
       at = all.lower_bound({id, at->ns + '\0', ""})) {
    keys.meter().add(limits::kRedisFindWork);
    if (!is_system_namespace(at->ns)) names.push_back(at->ns);
  }
  return names;
}

}  // namespace

bool can_end_lease(LeaseId id, const Keys& keys, bool may_continue) {
  if (!may_continue && Leases(keys).count_keys(id) > deleted_per_step()) return false;
  const auto is_held = [&](const std::string& ns) { return keys.is_held(ns); };
  return keys.holds().empty() || std::ranges::none_of(namespaces_of_lease(id, keys), is_held);
}

void end_lease_with_keys(LeaseId id, Transaction& keys) {
  const std::string name = to_hex(id.value);
  std::vector<std::string> namespaces = namespaces_of_lease(id, keys.keys());
  if (namespaces.size() > limits::kLeaseNamespacesMax) {
    StoredLease stored = StoredLease::of(keys.keys().find(kLeaseNamespace, name).value().value);
    stored.ends_by_entry = false;
    keys.put(kLeaseNamespace, {name, stored.encoded(), "", keys.keys().lease_ms()});
    return keys.commit();
  }
  const bool is_long = Leases(keys.keys()).count_keys(id) > deleted_per_step();
  for (size_t i = 0; is_long && i < namespaces.size(); ++i) keys.keep_changes(namespaces[i]);
  keys.remove(kLeaseNamespace, name);
  LeaseEnd job(id);
  if (!job.step(keys)) keys.continue_with(std::move(namespaces), job.copy());
}

}  // namespace patronus
