// The latest changes of each namespace, from protocol::kNamespaces on. A history stores only what each change
// has replaced, since the new content is what the key's next change replaces, or the key itself.
//
// A history has a budget of its own, or shares one with all others that have none. If that is used up, the
// largest gives way; if none has more than a fair share, the oldest changes go. So a busy namespace doesn't
// shorten the history of a quiet one.
//
// Rows (history_rows.cpp): for each namespace the revision up to which it is compacted and perhaps the one
// that a client wanted, then its chunks: runs of changes that are stored and dropped together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/state/component.h"
#include "core/state/history/change.h"
#include "core/state/history/compacted.h"
#include "core/state/kv/keys.h"

namespace patronus {

class Histories : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kHistory, RowKind::kHistory};
  using Budget = std::optional<uint64_t>;  // nullopt: the shared one

  // `budget` is the namespace's present one. A history begins where `floor` is, and raises it when it ends.
  void add(std::string_view ns, KeyChange change, std::optional<uint64_t> before_hash, Budget budget,
           Compacted& floor);
  // Takes over changes as they are, even if they exceed the budget.
  void adopt(std::string_view ns, std::deque<KeyChange>&& all, Compacted& floor);
  void set_budget(std::string_view ns, Budget budget, Compacted& floor);
  // Compacts the namespace up to this revision, which is the latest.
  void end(std::string_view ns, Index revision, Budget budget, Compacted& floor);
  // As ChangeLog::compact(). Only whole chunks are dropped.
  [[nodiscard]] bool compact(std::string_view ns, Index oldest, Budget budget, Compacted& floor);
  void remove_all();

  ChangeList of(std::string_view ns, Index floor) const;
  // What they count in their budgets.
  size_t bytes(std::string_view ns) const;
  size_t bytes() const { return bytes_; }
  size_t shared_bytes() const { return shared_bytes_; }
  uint64_t dropped_bytes() const { return dropped_bytes_; }
  uint64_t hash() const { return hash_; }

  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);
  // Finds the new content of each change. Returns why the changes don't fit the keys.
  [[nodiscard]] std::optional<std::string> finish_loading(const Keys& keys);

 private:
  struct Chunk {
    uint64_t number = 0;
    size_t first = 0;  // of its changes, counting those that were dropped
    size_t count = 0;
    size_t bytes = 0;
    uint64_t hash = 0;     // of its changes, each chained to the one before
    uint64_t touched = 0;  // Changes::mark() when its row was touched last
  };
  struct History {
    Index compacted;
    Index wanted;                   // by the last compact(); earlier revisions are hidden
    std::deque<KeyChange> changes;  // the first ones may be the rest of a revision that is compacted
    std::deque<Chunk> chunks;       // their numbers follow each other
    size_t bytes = 0;               // of the chunks
    Budget budget;
    uint64_t touched = 0;
    // These are not part of the state.
    Index latest;  // revision, and what its changes count
    size_t latest_bytes = 0;
  };
  using All = std::map<std::string, History, std::less<>>;

  All::iterator make(std::string_view ns, Budget budget, Index floor);
  void append(All::iterator history, KeyChange&& change, std::optional<uint64_t> before_hash);
  void drop_chunk(All::iterator history);
  void remove(All::iterator history);
  void set_head(All::iterator history, Index compacted, Index keep_from);
  // Drops chunks until this history and the shared budget are within their limits.
  void trim(All::iterator history, Compacted& floor);
  // Enters a history in the shared budget, or takes it out while anything but its last chunk changes.
  void share(All::iterator history, bool enters);

  // history_rows.cpp
  static std::string head_key(std::string_view ns);
  static std::string chunk_key(std::string_view ns, uint64_t number);
  static uint64_t head_hash(std::string_view ns, const History& own);
  static uint64_t first_hash(std::string_view ns, uint64_t number);
  // Adds the change to the chunk's hash, and returns what it counts.
  size_t count_in(Chunk& chunk, const KeyChange& change, std::optional<uint64_t> before_hash);

  All all_;
  // Those that share a budget: by the bytes before their last chunk, and by their oldest revision.
  std::set<std::pair<size_t, std::string>> by_size_;
  std::set<std::pair<Index, std::string>> by_age_;
  size_t shared_bytes_ = 0;
  uint64_t dropped_bytes_ = 0;
  size_t bytes_ = 0;
  uint64_t hash_ = 0;
  ByteBuffer scratch_;
};

}  // namespace patronus
