// The replicated state as readers see it. To apply entries, and to copy or compare it, one needs the Store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/raft/base.h"
#include "core/raft/entry.h"
#include "core/state/accounts/accounts.h"
#include "core/state/accounts/api_token.h"
#include "core/state/audit/audit_log.h"
#include "core/state/bundled.h"
#include "core/state/command.h"
#include "core/state/history/change_log.h"
#include "core/state/history/keys_at.h"
#include "core/state/idempotency/deduplication.h"
#include "core/state/idempotency/keyed_writes.h"
#include "core/state/kv/keys.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/listing.h"
#include "core/state/long_writes/staged_requests.h"
#include "core/state/members/leader_history.h"
#include "core/state/members/members.h"
#include "core/state/members/replicas.h"
#include "core/state/quota.h"
#include "core/state/restore/staging.h"

namespace patronus {

class StateView : public BundledAccessors {
 public:
  Index applied() const { return base_.index; }
  // The last applied entry, and the latest configuration up to it.
  const Base& base() const { return base_; }
  // The cluster's version. Whatever differs between versions in a result or in the hash depends on it.
  protocol::Version version() const { return members().protocol(); }
  // True if an operator keeps the cluster's version from rising.
  bool is_version_held() const { return get(kUpgradeNamespace, kHoldKey).has_value(); }
  // What counts in the quota, with an allowance for the overhead in memory.
  size_t bytes() const;
  size_t bytes_besides_keys() const { return bytes() - kv().quota_bytes() - kv().namespace_bytes(version()); }
  size_t quota() const { return registry().quota(); }
  // The free bytes for each class of writes (quota.h).
  Room rooms() const { return Room::of(bytes(), quota(), version()); }
  // The bytes that are left of the quota for ordinary writes.
  size_t room() const { return rooms().ordinary; }
  // Number of clients' keys, and of the system's own.
  size_t keys() const { return of<Keys>().count() - system_keys(); }
  size_t system_keys() const { return of<Keys>().system_count(); }

  // Checks that the user or program still has the role at this time: kOk, kUnauthorized or kForbidden. Every
  // node checks again when it applies the entry, so a revoked user can't write through a node that lags.
  Outcome check(const Authority& authority, const Stamp& stamp) const;
  // The user or token with this id, whether or not its session or token is still valid. nullopt if there is
  // none.
  std::optional<Principal> principal(std::string_view id, bool is_program) const;
  // Null if there is no such token.
  const ApiToken* api_token(std::string_view id) const { return registry().token(id); }
  const Registry& registry() const { return kv().registry(); }

  // What these return is valid until the next apply(). nullopt if the key doesn't exist or has expired by the
  // stamp of the last entry.
  std::optional<KeyView> get(std::string_view ns, std::string_view key) const { return kv().get(ns, key); }
  // See KeysAt::of().
  std::optional<KeysAt> keys_at(std::string_view ns, const KeyRange& range, Index revision) const {
    return KeysAt::of(kv(), change_log(), ns, range, revision);
  }
  ListPage list(const ListQuery& query) const;
  const Keys& kv() const { return of<Keys>(); }
  WorkMeter& meter() const { return kv().meter(); }
  Leases leases() const { return Leases(kv()); }
  // The stored response to this request, if it was executed before (KeyedWrites::answer).
  std::optional<WriteResult> stored_response(const IdempotencyKey& key) const {
    return responses().answer(key);
  }
  const KeyedWrites& responses() const { return of<KeyedWrites>(); }
  const Accounts& accounts() const { return of<Accounts>(); }
  // The earliest time at which anything expires; nullopt if nothing does.
  std::optional<NextExpiry> next_expiry() const;
  const Members& members() const { return of<Members>(); }
  const Replicas& replicas() const { return of<Replicas>(); }
  // The rows staged for a restore. They have no effect before the restore is finished.
  const Staging& staging() const { return of<Staging>(); }
  const StagedRequests& staged_requests() const { return of<StagedRequests>(); }
  const AuditLog::Records& audit() const { return of<AuditLog>().records(); }
  // These three are about the bundled application (bundled.h).
  void for_each_named_row(const NamedRowVisitor& visit) const;
  size_t bundled_rows(RowKind kind) const;
  std::vector<std::string> derived_key_inputs() const;
  // What the latest entries changed.
  const ChangeLog& change_log() const { return of<ChangeLog>(); }
  uint64_t leader_changes() const { return of<LeaderHistory>().total(); }
  // The latest leader changes first.
  History history() const { return of<LeaderHistory>().history(); }

 private:
  friend struct BundledAccessors;
  friend class Store;
  friend class StoreLoader;

  // Everything that concerns all components loops over them.
  using Components = WithBundledComponents<KeyedWrites, Accounts, Deduplication, LeaderHistory, Keys, Members,
                                           Staging, AuditLog, ChangeLog, Replicas, StagedRequests>;

  template <typename Component>
  Component& of() {
    return std::get<Component>(components_);
  }
  template <typename Component>
  const Component& of() const {
    return std::get<Component>(components_);
  }
  template <typename Self, typename Visit>
  static void each_component(Self& store, const Visit& visit) {
    std::apply([&](auto&... component) { (visit(component), ...); }, store.components_);
  }
  Outcome check_token(const Authority& authority, const Stamp& stamp) const;

  Base base_;
  Components components_;
};

// The email address of the user with this id, or the name of the API token; empty if neither exists.
[[nodiscard]] std::string principal_name(const StateView& state, std::string_view id);

}  // namespace patronus
