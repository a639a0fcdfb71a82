// A long deletion may have more changes than its namespace's history holds, and would cancel all watches. So
// each node also keeps these changes for a while, with the latest ones before them. They are not part of the
// state: a node that lacks them tells its watches that the revision is compacted.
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

  // Keeps the namespace's changes of this revision, which is the latest of `history`, or a later one.
  void begin(std::string_view ns, Index revision, const ChangeList& history, WorkMeter& meter);
  void add(std::string_view ns, const KeyChange& change) {
    if (!all_.empty() && change.revision <= all_.rbegin()->first.first) add_if_kept(ns, change);
  }
  // All changes after `seen` up to a long deletion; nullopt if they aren't kept.
  [[nodiscard]] std::optional<ChangeList> after(std::string_view ns, Index seen) const;

  // Without a namespace, those of all.
  void drop(std::optional<std::string_view> ns);
  void expire(int64_t lease_ms);
  [[nodiscard]] size_t bytes() const { return bytes_; }
  // The oldest deletion is dropped while they take more.
  void set_bytes_max(size_t bytes_max);
  // What is dropped is freed in steps.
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
