// Keys, sites and policies of a snapshot that are restored into the state. Each row has a namespace, a key, a
// content type and a value; rows are in ascending order of namespace and key. They have no revisions:
// restored keys continue from the present ones. A key that expires or has a lease begins with a mark, which
// is no length of a namespace, its remaining time and its lease.
//
// The dashboard's tables are in a namespace that clients can't write to, after all others: sites, then
// policies, each with the key and value of its row (core/state/rows.h). Long keys follow them, and
// the elements of collections come last, in another such namespace. The key of a collection has a second mark
// and its type, and its head as the value. The settings of namespaces are staged like the keys that hold
// them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/protocol.h"
#include "core/state/kv/item.h"
#include "core/state/kv/key_ops.h"
#include "core/state/rights/application.h"

namespace patronus {

inline constexpr std::string_view kStagedTables = "~";
inline constexpr std::string_view kStagedElements = "~~";

// True if the row with this key is staged.
[[nodiscard]] bool is_staged_table_row(std::string_view row_key);

struct StagedRow {
  std::string_view ns;
  std::string_view key;
  std::string_view content_type;
  std::string_view value;
  int64_t ttl_ms = 0;  // from the entry that finishes the restore; 0: it doesn't expire
  LeaseId lease{};     // the key is restored only if this lease still lives
  ValueType type = ValueType::kBytes;

  [[nodiscard]] bool is_key() const {
    return ns != kStagedTables && ns != kStagedElements && ns != kSettingsNamespace && !closes_namespaces(ns);
  }
  // In the quota.
  [[nodiscard]] size_t cost(protocol::Version version = protocol::kNewest) const;
};

void put_staged(std::string& out, const StagedRow& row);

// Reads rows from bytes that it does not own. Refuses what a client could not have written.
class StagedReader {
 public:
  explicit StagedReader(std::string_view rows, protocol::Version version = protocol::kNewest)
      : rows_(rows), version_(version) {}

  // The next row. nullopt at the end, or if the bytes are not a valid row; then ok() is false.
  [[nodiscard]] std::optional<StagedRow> next();
  bool ok() const { return ok_; }
  // The bytes of the row that was returned last.
  std::string_view bytes() const { return rows_.substr(begin_, at_ - begin_); }

 private:
  std::string_view rows_;
  protocol::Version version_;
  size_t begin_ = 0;
  size_t at_ = 0;
  bool ok_ = true;
};

// Sums up the rows of several pieces: their order, their number, what they would count in the quota as keys,
// and a hash that is chained from row to row, so that it doesn't matter where pieces end.
struct StagedSum {
  uint64_t rows = 0;
  uint64_t hash = 0;
  uint64_t cost = 0;
  std::string last_ns;  // of the last row
  std::string last_key;

  // Adds the rows of the next piece. Returns false and changes nothing if they are invalid or out of order.
  [[nodiscard]] bool add(std::string_view piece, protocol::Version version = protocol::kNewest);

  friend bool operator==(const StagedSum&, const StagedSum&) = default;
};

}  // namespace patronus
