// The change log of protocol version 1: one list for all namespaces, with a row for each change that has the
// key's new content. When its budget is used up, the oldest revisions are compacted, always whole. The entry
// that raises the version divides it into histories, and it stays empty from then on.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/component.h"
#include "core/state/history/change.h"
#include "core/state/history/compacted.h"

namespace patronus {

class SharedLog : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kChange, RowKind::kChange};
  using ByNamespace = std::map<std::string, std::deque<KeyChange>, std::less<>>;

  void add(std::string_view ns, KeyChange change, Compacted& compacted);
  // Removes the changes up to this revision.
  void compact(Index to, Compacted& compacted);
  // Removes all changes and returns them, the same on every node.
  [[nodiscard]] ByNamespace take(Index compacted);

  // Returns the namespace's changes; null if it has none.
  const std::deque<KeyChange>* of(std::string_view ns) const;
  bool empty() const { return log_.empty(); }
  size_t bytes() const { return bytes_; }
  uint64_t dropped_bytes() const { return dropped_bytes_; }
  uint64_t hash() const { return hash_; }

  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how, Index compacted);
  // Reconstructs the value that each change has replaced, if an earlier change in the log has it.
  void finish_loading();

 private:
  // The position of a change in the log. Row keys sort in the same order.
  struct Position {
    Index revision;       // of the entry
    uint32_t number = 0;  // of the change within the entry, from 0

    friend auto operator<=>(const Position&, const Position&) = default;
  };
  struct Logged {
    Position position;
    std::string ns;
    Item item;  // of a deletion: only the key
    uint64_t hash = 0;
  };
  static Position position_of(std::string_view row_key);
  static std::string row_key_of(Position position);
  static Logged logged(Position position, std::string_view ns, const KeyChange& change);
  static size_t cost(const Logged& change);
  void remove_oldest();

  std::deque<Logged> log_;
  ByNamespace by_namespace_;  // the same changes
  size_t bytes_ = 0;
  uint64_t dropped_bytes_ = 0;
  uint64_t hash_ = 0;
};

}  // namespace patronus
