// Tracks which rows of a table changed since a copy of them outside memory began, and feeds the next copy
// piece by piece. The copy is of the state as it was when it began: a row that is about to change before its
// turn is taken first (copy on write).
//
// touch() must be called before a row changes. `table.row(key)` returns the row's current value, or nullopt
// if there is no such row. `table.key_after(key)` returns the key of the first row after `key`, which need
// not be that of a row; with an empty key, it is the first row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/state/kv/sorted_list.h"
#include "core/state/rows.h"

namespace patronus {

// The copies of the state outside memory: the checkpoint store, and the dashboard's database with those rows
// that is_projected() names.
enum class CopyTo : uint8_t { kCheckpoint, kDatabase };

// The key of a row. A checkpoint may wait for millions of them, so it is only a pointer to size and bytes.
class RowKey {
 public:
  explicit RowKey(std::string_view key)
      : bytes_(std::make_unique_for_overwrite<char[]>(sizeof(Size) + key.size())) {
    store_little_endian(bytes_.get(), static_cast<Size>(key.size()));
    key.copy(bytes_.get() + sizeof(Size), key.size());
  }
  RowKey(const RowKey& other) : RowKey(of(other)) {}
  RowKey(RowKey&&) = default;
  RowKey& operator=(const RowKey& other) { return *this = RowKey(other); }
  RowKey& operator=(RowKey&&) = default;
  ~RowKey() = default;

  static std::string_view of(const RowKey& key) {
    return {key.bytes_.get() + sizeof(Size), load_little_endian<Size>(key.bytes_.get())};
  }
  static Lead lead(std::string_view key) { return Lead(key); }

 private:
  using Size = uint16_t;

  std::unique_ptr<char[]> bytes_;
};

// The memory that rows take until they are copied.
struct RowBacklog {
  size_t changed = 0;  // for the next copy
  size_t copying = 0;  // for the one in progress
};

class RowFeed {
 public:
  template <typename Table>
  void touch(std::string_view key, const Table& table) {
    const auto [place, is_dirty] = dirty_.search(key);
    // If it has changed since the copy began, it was taken then.
    if (is_dirty) return;
    backlog_.changed += bytes_of(key);
    const bool copies = !MUTANT(kNoCopyOnWrite);
    if (const auto [due, is_due] = pending_.search(key); is_due && copies) {
      keep({std::string(key), table.row(key)});
      PATRONUS_INVARIANT(backlog_.copying >= bytes_of(key), "the backlog counts each pending key");
      backlog_.copying -= bytes_of(key);
      // Moved without an allocation, since a restore may touch every row in one entry.
      dirty_.insert(place, pending_.erase(due));
      return;
    }
    if (cursor_ && key > *cursor_ && copies) {
      if (std::optional<RowValue> value = table.row(key)) keep({std::string(key), std::move(value)});
    }
    dirty_.insert(place, RowKey(key));
  }

  // Begins a copy of all rows, or of those that changed since the last copy began. All rows of the previous
  // copy must have been taken.
  void begin(bool all) {
    PATRONUS_ASSERT(!taking(), "one copy is taken after the other");
    ++begun_;
    pending_ = std::exchange(dirty_, {});
    backlog_ = {0, all ? 0 : backlog_.changed};
    if (!all) return;
    pending_ = {};
    cursor_.emplace();
  }
  // Takes rows of the copy until the budget is spent; at least one if there is any. Deleted rows have no
  // value; a copy of all rows leaves them out.
  template <typename Table>
  void take(const Table& table, RowBudget& budget, std::vector<Row>& out) {
    while (!early_.empty() && !budget.spent()) {
      std::vector<Row>& last = early_.back();
      out.push_back(std::move(last.back()));
      last.pop_back();
      PATRONUS_INVARIANT(backlog_.copying >= bytes_of(out.back()), "the backlog counts each row taken early");
      backlog_.copying -= bytes_of(out.back());
      budget.charge(out.back());
      if (last.empty()) early_.pop_back();
    }
    size_t taken = 0;
    for (auto at = pending_.begin(); at != pending_.end() && !budget.spent(); ++at, ++taken) {
      const std::string_view key = RowKey::of(*at);
      backlog_.copying -= bytes_of(key);
      out.push_back({std::string(key), table.row(key)});
      budget.charge(out.back());
    }
    pending_.drop_some(taken);
    while (cursor_ && !budget.spent()) {
      cursor_ = table.key_after(*cursor_);
      if (!cursor_ || dirty_.search(*cursor_).exists) continue;  // it was taken before it changed
      out.push_back({*cursor_, table.row(*cursor_)});
      budget.charge(out.back());
    }
  }
  bool taking() const { return !pending_.empty() || !early_.empty() || cursor_; }
  // Forgets at most so many changes, and returns how many. No copy may follow.
  size_t drop_changes(size_t count_max) { return dirty_.drop_some(count_max); }
  // How many copies have begun, and one more.
  uint64_t begun() const { return begun_; }
  // True if rows have changed since the last copy began.
  bool has_changes() const { return !dirty_.empty(); }
  const RowBacklog& backlog() const { return backlog_; }

 private:
  using Keys = SortedList<RowKey, RowKey>;
  static constexpr size_t kChunkRows = 1'024;
  static constexpr size_t kRowKeyOverheadBytes = 32;

  static size_t bytes_of(std::string_view key) { return kRowKeyOverheadBytes + key.size(); }
  static size_t bytes_of(const Row& row) {
    return sizeof(Row) + bytes_of(row.key) + (row.value ? row.value->size() : 0);
  }
  void keep(Row&& row) {
    backlog_.copying += bytes_of(row);
    if (early_.empty() || early_.back().size() == kChunkRows) early_.emplace_back().reserve(kChunkRows);
    early_.back().push_back(std::move(row));
  }

  uint64_t begun_ = 1;
  RowBacklog backlog_;
  Keys dirty_;
  Keys pending_;
  // A copy of all rows needs no list of them: those up to this key were taken.
  std::optional<std::string> cursor_;
  // Rows that were taken before they changed. In chunks, none of them empty: a single vector would be moved
  // whenever it grows.
  std::vector<std::vector<Row>> early_;
};

// Tracks the changes of a table for both copies.
class Changes {
 public:
  // Call it before this row changes.
  template <typename Table>
  void touch(std::string_view key, const Table& table) {
    ++touched_;
    checkpoint_.touch(key, table);
    if (database_) database_->touch(key, table);
  }
  // A table with many changes of the same rows can remember this number with each row that it touches. As
  // long as the number is the same, the row needn't be touched again. Never 0. Not for tables of which the
  // database has a copy.
  uint64_t mark() const {
    PATRONUS_ASSERT(!database_, "the database has its own copies");
    return checkpoint_.begun();
  }
  // How often touch() was called.
  uint64_t touched() const { return touched_; }
  const RowBacklog& backlog() const { return checkpoint_.backlog(); }
  bool is_in_checkpoint() const { return checkpoint_.taking(); }
  // For the database, only while track_for_database() is on.
  RowFeed& feed(CopyTo to) { return to == CopyTo::kCheckpoint ? checkpoint_ : *database_; }
  void track_for_database(bool on) {
    if (on != database_.has_value()) database_ = on ? std::optional(RowFeed()) : std::nullopt;
  }
  bool has_changes_for_database() const { return database_ && database_->has_changes(); }

 private:
  uint64_t touched_ = 0;
  RowFeed checkpoint_;
  std::optional<RowFeed> database_;
};

}  // namespace patronus
