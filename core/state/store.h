// The replicated state in memory. It is the same on every node at the same index, because apply() reads
// nothing but the entry and the state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "core/raft/base.h"
#include "core/raft/entry.h"
#include "core/state/accounts/accounts.h"
#include "core/state/accounts/api_token.h"
#include "core/state/checkpoint.h"
#include "core/state/command.h"
#include "core/state/history/change_log.h"
#include "core/state/history/keys_at.h"
#include "core/state/idempotency/deduplication.h"
#include "core/state/idempotency/keyed_writes.h"
#include "core/state/kv/keys.h"
#include "core/state/kv/leases.h"
#include "core/state/kv/listing.h"
#include "core/state/members/leader_history.h"
#include "core/state/members/members.h"
#include "core/state/members/replicas.h"
#include "core/state/quota.h"
#include "core/state/redis/news.h"
#include "core/state/restore/staging.h"
#include "core/state/rows.h"
#include "core/state/tables/tables.h"

namespace patronus {

struct Terms;

// What an entry did, for the node that waits for it.
struct Applied {
  std::optional<Origin> origin;  // of a command, even a duplicate
  WriteResult result;
  // The audit record, if there is one, and the id of the client's request that caused it.
  std::optional<AuditRecord> audit_record = std::nullopt;
  std::string x_request_id = {};
  bool is_malformed = false;  // in the cluster's version; it did nothing, on every node alike
  std::vector<News> news = {};
  uint64_t request_hash = 0;  // RedisOp::request_hash
};

class Store {
 public:
  // Applies the next entry. Entries must come in order, each once.
  Applied apply(const Entry& entry);
  // Raises the index as if so many entries had done nothing. So the next revision is above those that clients
  // have seen of lost entries, and nobody can resume a watch from before.
  void skip_revisions(uint64_t count);

  Index applied() const { return base_.index; }
  // The last applied entry, and the latest configuration up to it.
  const Base& base() const { return base_; }
  // The cluster's version. Whatever differs between versions in a result or in the hash depends on it.
  protocol::Version version() const { return members().protocol(); }
  // True if an operator keeps it from rising.
  bool is_version_held() const { return get(kUpgradeNamespace, kHoldKey).has_value(); }
  // What a copy of the state says about itself.
  CheckpointEnd checkpoint_end() const { return {base_, hash(), version()}; }
  // Hash of the whole state. It is equal on every node at the same index.
  uint64_t hash() const;
  // What counts in the quota, with an allowance for the overhead in memory.
  size_t bytes() const;
  size_t quota() const { return registry().quota(); }
  Room rooms() const { return Room::of(bytes(), quota(), version()); }
  // What is left of the quota.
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
  // For the last refused write with an idempotency key (KeyedWrites::wait_ms).
  int64_t response_wait_ms() { return of<KeyedWrites>().wait_ms(); }
  // Call it before the first entry is applied, with the same limits on all nodes.
  void set_response_limits(const ResponseLimits& wanted) { of<KeyedWrites>().set_limits(wanted); }
  const Accounts& accounts() const { return of<Accounts>(); }
  // The earliest time at which anything expires; nullopt if nothing does.
  std::optional<NextExpiry> next_expiry() const;
  const Members& members() const { return of<Members>(); }
  const Replicas& replicas() const { return of<Replicas>(); }
  // The rows staged for a restore. They have no effect before the restore is finished.
  const Staging& staging() const { return of<Staging>(); }
  // The dashboard's tables.
  const Tables& tables() const { return of<Tables>(); }
  // What the latest entries changed.
  const ChangeLog& change_log() const { return of<ChangeLog>(); }
  uint64_t leader_changes() const { return of<LeaderHistory>().total(); }
  // The latest leader changes first.
  History history() const { return of<LeaderHistory>().history(); }

  // All rows, in ascending order of their keys (store_rows.cpp).
  void for_each_row(const RowVisitor& visit) const;
  // Begins a copy of the state as it is now: of all rows, or of those that changed since the last copy to the
  // same place began. take_rows() then returns them, in as many calls as needed. Entries that are applied in
  // between don't change what it returns. All rows of the previous copy must have been taken.
  void begin_copy(CopyTo to, bool all = false);
  // Appends rows to `out` until the budget is spent, at least one if any is left. False if no more are left.
  [[nodiscard]] bool take_rows(CopyTo to, RowBudget budget, std::vector<Row>& out);
  // Copies to the dashboard's database are only possible while this is on.
  void track_for_database(bool on);
  bool has_changes_for_database() const;
  void for_each_projected_row(const RowVisitor& visit) const;

 private:
  friend class StoreLoader;
  // Everything that concerns all components loops over them.
  using Components = std::tuple<KeyedWrites, Accounts, Deduplication, LeaderHistory, Keys, Members, Staging,
                                Tables, ChangeLog, Replicas>;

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
  // The same for all tables with rows in this copy.
  template <typename Self, typename Visit>
  static void each_table_in(CopyTo to, Self& store, const Visit& visit);
  // The same in the order of their rows, which takes longer.
  template <typename Self, typename Visit>
  static void each_table_in_order(CopyTo to, Self& store, const Visit& visit);

  // nullopt if the bytes are no command that may be in the log at the cluster's version.
  std::optional<Command> command_in(std::string_view bytes) const;
  // Gives each member and replica a deduplication window, and nobody else.
  void keep_windows();
  // For a transaction of the last entry.
  Terms terms(const Stamp& stamp, std::vector<News>* news = nullptr) const;
  // These write the audit record of a write of keys, if one is due, to `applied`.
  WriteResult execute(const Command& command, const Stamp& stamp, Applied& applied);
  WriteResult execute_keyed(const Command& command, const Stamp& stamp, Terms& terms, Applied& applied);
  WriteResult execute_once(const Command& command, const Stamp& stamp, const Terms& terms, Applied& applied);
  // Whether the command's caller may do it. Sets Terms::caller.
  Outcome authorize(const Command& command, const Stamp& stamp, Terms& terms) const;
  Outcome check_token(const Authority& authority, const Stamp& stamp) const;
  // store_restore.cpp
  WriteResult execute_restore(const RestoreOp& op, const std::optional<Authority>& authority,
                              const Stamp& stamp);
  // Loads the row into its component. Returns what is wrong with it.
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    bool keeps_rows);

  Base base_;
  Components components_;
};

// Builds a state from its rows. The input may be anything: what can't be a state is refused with a reason.
class StoreLoader {
 public:
  // `keeps_rows`: if false, it only checks the rows, without keeping keys in memory, and finish() must not be
  // called.
  explicit StoreLoader(Base base, bool keeps_rows = true);

  // Rows must come in ascending order of their keys. nullopt on success; after an error, add no more rows.
  [[nodiscard]] std::optional<std::string> add(std::string_view key, std::string_view value);
  // Call it when all rows are added. Returns the state, or what is wrong with it. Its hash must be
  // `expected_hash`; nullopt: don't check it, because the rows are a selection that never was a state.
  [[nodiscard]] std::variant<Store, std::string> finish(std::optional<uint64_t> expected_hash) &&;

  // The same check as in finish(). nullopt if the rows are those of a state.
  [[nodiscard]] std::optional<std::string> fault(std::optional<uint64_t> expected_hash) const;

  size_t rows() const { return rows_; }

 private:
  Store store_;
  std::string last_key_;
  size_t rows_ = 0;
  bool keeps_rows_;
};

}  // namespace patronus
