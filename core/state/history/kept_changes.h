// A deletion that takes several entries (a long write) may have more changes than its namespace's history
// holds, which would cancel all watches. So each node also keeps these changes for a while, together with
// some changes before them. They are not part of the replicated state: a node that lacks them tells its
// watches that the revision is compacted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/work.h"
#include "core/state/history/change.h"

namespace patronus {

class KeptChanges {
 public:
  static constexpr size_t kBytesMax = 256 * limits::kMiB;

  // Starts to keep the namespace's changes of `revision`. `history` must have no later revision.
  void begin(std::string_view ns, Index revision, const ChangeList& history, WorkMeter& meter);
  void add(std::string_view ns, const KeyChange& change) {
    if (!all_.empty() && change.revision <= all_.rbegin()->first.first) add_if_kept(ns, change);
  }
  // All changes after `seen` up to a long deletion; nullopt if they aren't kept.
  [[nodiscard]] std::optional<ChangeList> after(std::string_view ns, Index seen) const;

  // Drops the kept changes of one namespace, or of all if `ns` is nullopt.
  void drop(std::optional<std::string_view> ns);
  void expire(int64_t lease_ms);
  [[nodiscard]] size_t bytes() const { return bytes_; }
  // Sets the memory limit, and drops the oldest deletions until it is met.
  void set_bytes_max(size_t bytes_max);
  // Dropped changes are garbage that free_some() frees in small steps.
  [[nodiscard]] bool has_garbage() const { return !garbage_.empty(); }
  void free_some(WorkMeter& meter);

 private:
  struct Kept {
    Index after;
    std::deque<KeyChange> changes = {};
    size_t bytes = 0;
    int64_t until_lease_ms = 0;
  };
  using All = std::map<std::pair<Index, std::string>, Kept>;  // by revision and namespace

  void add_if_kept(std::string_view ns, const KeyChange& change);
  void append(Kept& kept, KeyChange change);
  All::iterator discard(All::iterator at);

  All all_;
  std::deque<std::deque<KeyChange>> garbage_;
  size_t bytes_ = 0;
  size_t bytes_max_ = kBytesMax;
  int64_t lease_ms_ = 0;
};

}  // namespace patronus
