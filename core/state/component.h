// A component of the replicated state. Store loops over all of them and calls the functions that a component
// has:
//
//   tables(component)                    std::tie() of the tables with its rows; each has kRows (required)
//   load_row                             adds a row that was read (required)
//   hash                                 its part of the state's hash (required)
//   apply(op, at, stamp)                 for its operations; `at` is the entry's index
//   expire(stamp)                        called before each entry is applied
//   next_expiry()                        when something in it expires; a leader then proposes an entry
//   set_back(stamp)                      called when the cluster's wall time is set back to this stamp
//   and those with defaults in StateComponent
//
// Most components derive from TableComponent and store their rows in RowTables (row_table.h). Those that most
// writes change derive from CustomComponent and store their rows themselves. Operations on keys are applied
// in a transaction instead (core/state/kv/writes.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "core/base/archive.h"
#include "core/raft/base.h"
#include "core/state/row_feed.h"
#include "core/state/rows.h"

namespace patronus {

// The kinds of a table's rows.
struct RowKinds {
  RowKind first;
  RowKind last;

  constexpr bool has(RowKind kind) const { return first <= kind && kind <= last; }
};

// How rows are loaded.
struct Loading {
  Index applied;           // index of the state that they belong to
  bool keeps_rows = true;  // false: only the hash matters, so a component with many rows need not keep them
};

// The earliest lease time at which something expires.
struct NextExpiry {
  int64_t lease_ms;
  size_t count;  // of all that may expire: it changes when some of them have expired

  friend bool operator==(const NextExpiry&, const NextExpiry&) = default;
};

// A row that users know by its name.
struct NamedRow {
  RowKind kind;
  std::string_view noun;  // such as "site"
  std::string_view id;
  std::string_view name;
  Index mod_revision;
};
using NamedRowVisitor = std::function<void(const NamedRow&)>;

template <typename T>
[[nodiscard]] RowValue row_value(const T& content) {
  return {serialized(content), {}};
}

class StateComponent {
 public:
  // Its bytes in the quota of the state.
  size_t quota_bytes() const { return 0; }
  // Called before its rows are loaded.
  void load_base(const Base&) {}
  // Returns why the rows are inconsistent once all are loaded; nullopt if they are consistent.
  [[nodiscard]] std::optional<std::string> fault() const { return std::nullopt; }
};

// A component that is its own only table. It must define row() and key_after(), see row_feed.h.
class CustomComponent : public StateComponent {
 public:
  static auto tables(auto& component) { return std::tie(component); }
  Changes& changes() { return changes_; }
  const Changes& changes() const { return changes_; }

 protected:
  Changes changes_;
};

// Calls `visit` with all rows of one table, in order.
template <typename Table>
void for_each_row_of(const Table& table, const RowVisitor& visit) {
  for (std::optional<std::string> key = table.key_after(""); key; key = table.key_after(*key))
    visit(*key, table.row(*key).value());
}

// The same for all tables of a component.
template <typename Component>
void for_each_row(const Component& component, const RowVisitor& visit) {
  std::apply([&](const auto&... table) { (for_each_row_of(table, visit), ...); },
             Component::tables(component));
}

}  // namespace patronus
