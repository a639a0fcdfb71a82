// The latest changes of each namespace, from protocol::kNamespaces on. A history stores only what each change
// has replaced, since the new content is what the key's next change replaces, or the key itself.
//
// A history has its own budget of bytes, or uses the shared budget. When the shared budget is full, the
// largest history is trimmed; if none exceeds a fair share, the oldest changes are dropped. So a busy
// namespace doesn't shorten the history of a quiet namespace. The floor (compacted.h) is the compacted
// revision of all namespaces without a history.
//
// A chunk is a run of changes that are stored in one row and dropped together. Each namespace has a head row
// with History::compacted and History::keep_from, followed by the rows of its chunks (history_rows.cpp).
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

  // `budget` is the namespace's current budget. A new history starts at `floor`. Removing a history to make
  // space raises `floor`.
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
  // The bytes that the histories count in their budgets.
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
    size_t first = 0;  // position of its first change, counting dropped changes too
    size_t count = 0;
    size_t bytes = 0;
    uint64_t hash = 0;     // of its changes, each chained to the one before
    uint64_t touched = 0;  // Changes::mark() when its row was touched last
  };
  struct History {
    Index compacted;
    Index keep_from;                // set by the last compact(); earlier revisions are hidden
    std::deque<KeyChange> changes;  // the first ones may be the rest of a revision that is compacted
    std::deque<Chunk> chunks;       // with consecutive numbers
    size_t bytes = 0;               // of the chunks
    Budget budget;
    uint64_t touched = 0;
    // These are not part of the state.
    Index latest;  // the latest revision, and the bytes of its changes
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
  // Adds a history to the accounting of the shared budget, or removes it. Remove it before, and add it after,
  // any change other than an append to its last chunk.
  void share(All::iterator history, bool enters);

  // history_rows.cpp
  static std::string head_key(std::string_view ns);
  static std::string chunk_key(std::string_view ns, uint64_t number);
  static uint64_t head_hash(std::string_view ns, const History& own);
  static uint64_t first_hash(std::string_view ns, uint64_t number);
  // Adds the change to the chunk's hash, size and count. Returns the change's bytes in the budget.
  size_t count_in(Chunk& chunk, const KeyChange& change, std::optional<uint64_t> before_hash);

  All all_;
  // The histories in the shared budget: by their bytes without the last chunk, and by their oldest revision.
  std::set<std::pair<size_t, std::string>> by_size_;
  std::set<std::pair<Index, std::string>> by_age_;
  size_t shared_bytes_ = 0;
  uint64_t dropped_bytes_ = 0;
  size_t bytes_ = 0;
  uint64_t hash_ = 0;
  ByteBuffer scratch_;
};

}  // namespace patronus
