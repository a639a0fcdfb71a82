// A cluster's log with all its states, from which tests, fixtures and the fuzz target write archives.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/archive.h"
#include "core/base/result.h"
#include "core/state/store.h"
#include "io/storage/archive/tasks.h"
#include "io/storage/snapshot/format.h"

namespace patronus::archived_history {

inline constexpr ClusterId kCluster{{1, 2}};
inline constexpr int64_t kFirstWallMs = 1'700'000'000'000;
inline constexpr size_t kPartBytes = 400;
// The archives in tests/fixtures are encrypted with it.
inline constexpr const char* kFixtureSecret = "the cluster secret of the archives in the fixtures";

// The fingerprint is made of the letter too.
inline archive::Key key_named(char letter) { return {std::string(12, letter), std::string(32, letter)}; }

class ArchivedHistory {
 public:
  // Each entry is `step_ms` later than the one before.
  explicit ArchivedHistory(int64_t step_ms = 1'000, const ClusterId& cluster = kCluster) : step_ms_(step_ms) {
    add(EntryKind::kConfiguration,
        encode_configuration({cluster, {{"a", Incarnation{5}, "a:1", "a:2", MemberState::kVoter}}}));
  }

  void add(EntryKind kind, std::string payload) {
    const Index index = last().next();
    now = {now.lease_ms + step_ms_, now.wall_ms + step_ms_};
    entries.push_back({index, Term{1}, kind, now, Blob(std::move(payload))});
    (void)store_.apply(entries.back());
    hashes_.push_back(store_.hash());
  }
  void write(WriteOp op, std::optional<Authority> caller = {}) {
    const uint64_t number = last().value;
    add(EntryKind::kCommand,
        encode_command({{Incarnation{5}, number, number}, {}, std::move(op), std::move(caller)}));
  }
  // Writes keys until the log ends with this entry.
  void grow_to(uint64_t index) {
    while (last().value < index) {
      const std::string number = std::to_string(last().value + 1);
      write(PutOp{"orders", "customer-" + number, Blob("confidential-" + number), "", {}});
    }
  }

  Index last() const { return Index{entries.size()}; }
  uint64_t hash(uint64_t index) const { return hashes_.at(index - 1); }
  const Stamp& stamp(uint64_t index) const { return entries.at(index - 1).stamp; }

  // `first` is at least 2.
  archive::Segment segment(uint64_t first, uint64_t last) const {
    archive::Segment made{{Index{first - 1}, Term{1}, hash(first - 1)}, {}, hash(last)};
    for (uint64_t index = first; index <= last; ++index) made.entries.push_back(entries.at(index - 1));
    return made;
  }

  archive::BaseSource state(uint64_t index) const {
    Store store;
    for (uint64_t i = 0; i < index; ++i) (void)store.apply(entries.at(i));
    std::string all;
    snapshot::Encoder encoder(store.checkpoint_end(), all);
    store.for_each_row(
        [&](std::string_view key, const RowValue& value) { encoder.add(key, value.text(), all); });
    encoder.finish(all);
    return {encoder.snapshot(), [all](uint64_t offset, size_t count, std::string& bytes) {
              bytes.assign(all, offset, count);
              return Result<>();
            }};
  }

  std::vector<Entry> entries;
  Stamp now{0, kFirstWallMs};

 private:
  int64_t step_ms_;
  Store store_;
  std::vector<uint64_t> hashes_;
};

// These return the object's name at the target. The target must not fail.
inline std::string add_segment(archive::Archive& to, const archive::Segment& segment,
                               const NodeId& writer = "a") {
  const std::string path = segment.name(writer).path();
  (void)to.store(path, serialized(segment));
  return to.full_name(path);
}
inline std::string add_base(archive::Archive& to, const archive::BaseSource& state,
                            bool follows_gap = false) {
  return to.full_name(archive::store_base(to, state, follows_gap, kPartBytes)->path());
}

inline Result<archive::Replayed> replay_to(archive::Archive& from, const archive::Point& point = {},
                                           const archive::ReplayHooks& hooks = {}) {
  return archive::replay(from, point, hooks, [](std::string_view) { return Result<>(); });
}

}  // namespace patronus::archived_history
