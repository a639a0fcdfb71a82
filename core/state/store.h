// The replicated state in memory. It is the same on every node at the same index, because apply() reads
// nothing but the entry and the state.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/raft/entry.h"
#include "core/state/checkpoint.h"
#include "core/state/command.h"
#include "core/state/long_writes/long_writes.h"
#include "core/state/news.h"
#include "core/state/restore/next_keys.h"
#include "core/state/restore/retired_keys.h"
#include "core/state/rows.h"
#include "core/state/state_view.h"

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
  bool is_long = false;       // the command has begun a long write, so its result is still to come
  std::optional<FinishedWrite> finished = std::nullopt;  // a long write whose last step this is
};

// Estimates of the memory that the state takes on this node.
struct StateMemory {
  size_t data = 0;
  size_t history = 0;
  size_t restore = 0;
  size_t staged_writes = 0;
  size_t deletions = 0;  // KeptChanges
  RowBacklog checkpoint;
};

class Store : public StateView {
 public:
  // Applies the next entry. Entries must come in order, each once.
  Applied apply(const Entry& entry);
  // Raises the index as if so many entries had done nothing. So the next revision is above those that clients
  // have seen of lost entries, and nobody can resume a watch from before.
  void skip_revisions(uint64_t count);

  // What a copy of the state says about itself.
  CheckpointEnd checkpoint_end() const { return {base_, hash(), version()}; }
  // Hash of the whole state. It is equal on every node at the same index.
  uint64_t hash() const;
  // For the last refused write with an idempotency key (KeyedWrites::wait_ms).
  int64_t response_wait_ms() { return of<KeyedWrites>().wait_ms(); }
  // Call it before the first entry is applied, with the same limits on all nodes.
  void set_response_limits(const ResponseLimits& wanted) { of<KeyedWrites>().set_limits(wanted); }
  // store_memory.cpp
  StateMemory memory() const;
  // What a restore adds to it until it is done. It stages so many bytes, which count `cost` in the quota.
  size_t memory_to_restore(size_t staged_bytes, size_t cost, size_t keys) const;
  void set_kept_deletions_max(size_t bytes) { of<ChangeLog>().kept().set_bytes_max(bytes); }

  // What is done between entries: to prepare the keys of a restore, to free those that it has replaced, and
  // to order keys for eviction. apply() has the same results without it, but an entry may then take long.
  bool has_chores() const {
    return kv().is_unordered() || is_restore_behind() || retired_.can_free() ||
           change_log().kept().has_garbage();
  }
  void do_chore();
  bool is_prepared_for(const Entry& entry) const;
  // True while the last entry of the staged restore would have to wait for chores.
  bool is_restore_behind() const;

  // While there are any, the rows are those of no revision, and must not be copied (store_long_writes.cpp).
  const std::vector<LongWrite>& long_writes() const { return long_writes_; }
  // True if its entry would get Outcome::kHeldBack. That lasts at least until releases() changes.
  bool holds_back(const WriteOp& op) const;
  uint64_t releases() const { return long_writes_ended_ + staged_requests().dropped(); }
  // Does all their steps at once, for a state that no log continues.
  std::vector<FinishedWrite> finish_long_writes();

  // All rows, in ascending order of their keys (store_rows.cpp).
  void for_each_row(const RowVisitor& visit) const;
  // Begins a copy of the state as it is now: of all rows, or of those that changed since the last copy to the
  // same place began. take_rows() then returns them, in as many calls as needed. Entries that are applied in
  // between don't change what it returns. All rows of the previous copy must have been taken.
  // Returns true if the copy has all rows, as the first checkpoint after a restore does.
  bool begin_copy(CopyTo to, bool all = false);
  // Appends rows to `out` until the budget is spent, at least one if any is left. False if no more are left.
  [[nodiscard]] bool take_rows(CopyTo to, RowBudget budget, std::vector<Row>& out);
  // Copies to the dashboard's database are only possible while this is on.
  void track_for_database(bool on);
  bool has_changes_for_database() const;
  void for_each_projected_row(const RowVisitor& visit) const;

 private:
  friend class StoreLoader;
  // Visits all tables with rows in this copy.
  template <typename Self, typename Visit>
  static void each_table_in(CopyTo to, Self& store, const Visit& visit);
  // The same in the order of their rows, which takes longer.
  template <typename Self, typename Visit>
  static void each_table_in_order(CopyTo to, Self& store, const Visit& visit);

  // nullopt if the bytes are no command that may be in the log at the cluster's version.
  std::optional<Command> command_in(std::string_view bytes) const;
  // These two are for the bundled application (bundled.h).
  void follow_version();
  std::string bundled_changes(const WriteOp& op) const;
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
  // Rises with each row that is changed.
  uint64_t rows_touched() const;
  // store_long_writes.cpp
  bool may_begin_long_write() const;
  // Of the cluster's quota.
  size_t reserved_bytes() const;
  WriteResult execute_redis(const RedisOp& op, Transaction& keys);
  void begin_long_write(const Command& command, BegunJob&& begun);
  void execute_step(const Command& command, const Stamp& stamp, Applied& applied);
  void step_long_write(Index revision, const Stamp& stamp, Applied& applied);
  // store_restore.cpp
  bool prepares_restore() const;
  NextKeys& next_keys();
  void abandon_next_keys();
  Outcome switch_keys(const FinishRestoreOp& op, const Stamp& stamp, RestoreCounts& counts);
  Outcome switch_selection(const Stamp& stamp, RestoreCounts& counts);
  void take_next_keys(const SavedSettings& settings, const Stamp& stamp, RestoreCounts& counts);
  Outcome rewrite_keys(const Stamp& stamp, RestoreCounts& counts);
  bool fits_quota(size_t keys_bytes, const RestoredTables& restored) const;
  void take_tables(const RestoredTables& restored, RestoreCounts& counts);
  WriteResult execute_restore(const RestoreOp& op, const std::optional<Authority>& authority,
                              const Stamp& stamp);
  // Loads the row into its component. Returns what is wrong with it.
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    bool keeps_rows);

  // A copy of the state prepares its own, since the last entry changes what their items share.
  struct Prepared {
    Prepared() = default;
    Prepared(const Prepared&) {}
    Prepared(Prepared&&) = default;
    Prepared& operator=(Prepared other) {
      keys = std::move(other.keys);
      return *this;
    }
    ~Prepared() = default;

    std::unique_ptr<NextKeys> keys;
  };

  Prepared next_;
  RetiredKeys retired_;
  std::vector<LongWrite> long_writes_;
  int64_t busy_since_ms_ = 0;  // the lease time since which there has always been one
  uint64_t long_writes_ended_ = 0;
  bool has_other_keys_ = false;  // than the last checkpoint, which no list of changes describes
};

// Builds a state from its rows. The input may be anything: what can't be a state is refused with a reason.
class StoreLoader {
 public:
  // `keeps_rows`: if false, it only checks the rows, without keeping keys in memory, and finish() must not be
  // called.
  explicit StoreLoader(Base base, bool keeps_rows = true);

  // Rows must come in ascending order of their keys. After an error, add no more rows.
  Result<> add(std::string_view key, std::string_view value);
  // Call it when all rows are added. Returns the state, or what is wrong with it. Its hash must be
  // `expected_hash`; nullopt: don't check it, because the rows are a selection that never was a state.
  Result<Store> finish(std::optional<uint64_t> expected_hash) &&;

  // The same check as in finish().
  Result<> check(std::optional<uint64_t> expected_hash) const;

  size_t rows() const { return rows_; }

 private:
  Store store_;
  std::string last_key_;
  size_t rows_ = 0;
  bool keeps_rows_;
};

}  // namespace patronus
