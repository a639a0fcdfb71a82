#include "io/storage/archive/replay.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/protocol.h"
#include "core/state/store.h"
#include "io/base/time_text.h"
#include "io/base/values/size.h"
#include "io/storage/archive/log_reader.h"
#include "io/storage/archive/time_search.h"
#include "io/storage/snapshot/format.h"

namespace patronus::archive {
namespace {

std::string moment_text(Index index, int64_t wall_ms) {
  return rfc3339(wall_ms) + " (revision " + std::to_string(index.value) + ")";
}

bool has_memory_for(const BaseName& base, const ReplayHooks& hooks) {
  return !hooks.has_memory || hooks.has_memory(base.bytes * limits::kArchiveMemoryFactor);
}

// Replays the log after a base. If it builds no state, it only checks that the segments form an unbroken
// chain.
class Follower {
 public:
  Follower(Archive& archive, const ReplayHooks& hooks) : archive_(archive), hooks_(hooks) {}

  // Reads all parts of the base. If the replay has reached the base's index, both must agree. Otherwise the
  // replay restarts at the base, and loads its state if `builds_state`.
  Result<> take_base(const BaseName& base, bool builds_state) {
    const Manifest manifest = TRY(archive_.load(base));
    const bool continues = at_.index == base.index;
    if (continues && !agrees_with(manifest.end))
      return Error::corrupt("the replayed log does not match base snapshot " +
                            archive_.full_name(base.path()));
    if (!continues) store_.reset();
    TRY(read_parts(base, manifest, builds_state && !store_));
    at_ = manifest.end;
    stamp_ = base.stamp;
    note_good();
    return {};
  }

  // Stops at the point, or at the end of the log. Entries up to `due` are applied whatever their stamps.
  Result<> follow(const Point& point, Index due = {}) {
    LogReader reader(archive_, folder_at(stamp_));
    while (at_.index != point.revision) {
      const std::optional<Segment> segment = TRY(reader.read(at_.index.next()));
      is_at_end_ = !segment;
      if (is_at_end_) break;
      ++objects_;
      TRY(take(*segment, point, due));
      if (at_.index != segment->entries.back().index) break;
      if (hooks_.progress) hooks_.progress("read the log up to " + moment_text(at_.index, stamp_.wall_ms));
    }
    return {};
  }

  // True if follow() has stopped because the log has no more entries.
  bool is_at_end() const { return is_at_end_; }
  Index index() const { return at_.index; }
  int64_t wall_ms() const { return stamp_.wall_ms; }
  uint64_t objects() const { return objects_; }
  const std::optional<Store>& store() const { return store_; }
  // All changes of a long write belong to the revision of its first entry.
  void finish_long_writes() { (void)store_->finish_long_writes(); }
  // True if this is the time that with_last_good() names, and no later entry was applied.
  bool is_at_last_good(const Point& point) const {
    return point.at_ms == good_wall_ms_ && at_.index == good_ && !archive_.was_unreachable();
  }
  // Adds the last time that can be restored to an error.
  Error with_last_good(const Error& fault) const {
    if (!good_ || archive_.was_unreachable()) return fault;
    return fault.suffixed("; the last restorable point before that is " + moment_text(good_, good_wall_ms_));
  }
  void forget() {
    store_.reset();
    at_ = {};
  }

 private:
  void note_good() {
    good_ = at_.index;
    good_wall_ms_ = stamp_.wall_ms;
  }

  bool agrees_with(const Mark& mark) const {
    const std::optional<uint64_t> hash = store_ ? store_->hash() : at_.state_hash;
    return mark.term == at_.term && (!hash || !mark.state_hash || hash == mark.state_hash);
  }

  Result<> read_parts(const BaseName& base, const Manifest& manifest, bool builds_state) {
    std::optional<StoreLoader> loader;
    snapshot::Decoder decoder([&](std::string_view key, std::string_view value) -> Result<> {
      if (hooks_.row) hooks_.row(key, value);
      if (!builds_state) return {};
      if (!loader) loader.emplace(decoder.end()->base);
      return loader->add(key, value);
    });
    std::vector<std::string> paths;
    paths.reserve(manifest.parts);
    for (uint64_t i = 0; i < manifest.parts; ++i) paths.push_back(base.part_path(i));
    archive_.expect(paths);
    const std::string subject = "can't use base snapshot " + archive_.full_name(base.path()) + ": ";
    std::string part;
    uint64_t bytes = 0;
    for (const std::string& path : paths) {
      TRY(archive_.load(path, part));
      TRY(decoder.feed(part).prefixed(subject));
      ++objects_;
      bytes += part.size();
      if (hooks_.progress)
        hooks_.progress("read " + rounded_size(bytes) + " of " + rounded_size(base.bytes) +
                        " of the base snapshot");
    }
    TRY(decoder.finish().prefixed(subject));
    if (decoder.snapshot() != manifest.snapshot)
      return Error::corrupt(subject + "its parts belong to a different snapshot");
    if (!builds_state) return {};
    if (!loader) return Error::corrupt(subject + "it contains no rows");
    store_.emplace(TRY(std::move(*loader).finish(manifest.end.state_hash).prefixed(subject)));
    if (hooks_.prepare) hooks_.prepare(*store_);
    return {};
  }

  Error broken_chain() const {
    return Error::corrupt("the hash chain is broken at revision " + std::to_string(at_.index.value));
  }

  Result<> take(const Segment& segment, const Point& point, Index due) {
    const uint64_t skipped = at_.index.value - segment.before.index.value;
    const Mark before =
        skipped == 0 ? segment.before : Mark{at_.index, segment.entries[skipped - 1].term, {}};
    if (!agrees_with(before)) return broken_chain();
    for (size_t i = skipped; i < segment.entries.size(); ++i) {
      const Entry& entry = segment.entries[i];
      const bool is_later = point.at_ms && entry.index > due &&
                            (entry.stamp.wall_ms > *point.at_ms || entry.stamp.wall_ms < stamp_.wall_ms);
      if (at_.index == point.revision || (is_later && (i == skipped || !MUTANT(kReplayWholeSegments))))
        return {};
      TRY(apply(entry));
    }
    if (!agrees_with({at_.index, at_.term, segment.state_hash})) return broken_chain();
    at_.state_hash = segment.state_hash;
    note_good();
    return {};
  }

  Result<> apply(const Entry& entry) {
    const protocol::Version version =
        entry.kind == EntryKind::kCommand ? protocol_of_command(entry.payload.view()) : protocol::kOldest;
    if (version > protocol::kNewest) {
      note_good();
      return Error::unsupported("revision " + std::to_string(entry.index.value) + " uses cluster version " +
                                std::to_string(version) + ", which requires a newer version of Patronus");
    }
    if (store_) {
      (void)store_->apply(entry);
      while (store_->has_chores()) store_->do_chore();
    }
    at_ = {entry.index, entry.term, {}};
    stamp_ = entry.stamp;
    return {};
  }

  Archive& archive_;
  const ReplayHooks& hooks_;
  std::optional<Store> store_;
  Mark at_;
  Stamp stamp_;
  Index good_;  // the last entry before anything that is wrong
  int64_t good_wall_ms_ = 0;
  uint64_t objects_ = 0;
  bool is_at_end_ = false;
};

Result<Snapshot> write_snapshot(const Store& store, const std::function<Result<>(std::string_view)>& write) {
  std::string bytes;
  Result<> done;
  snapshot::Encoder encoder(store.checkpoint_end(), bytes);
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    if (!done.ok()) return;
    encoder.add(key, value.text(), bytes);
    if (bytes.size() < limits::kMiB) return;
    done = write(bytes);
    bytes.clear();
  });
  encoder.finish(bytes);
  TRY(done);
  TRY(write(bytes));
  return encoder.snapshot();
}

// Starts the follower at the newest usable base, and returns its index in `bases`. `passed_over` gets the
// error of the first base that was skipped.
Result<size_t> take_newest_base(Archive& archive, const std::vector<BaseName>& bases,
                                const ReplayHooks& hooks, Follower& follower, std::string& passed_over) {
  for (size_t i = bases.size(); i-- > 0;) {
    if (!has_memory_for(bases[i], hooks))
      return Error::failed("the state needs about " +
                           rounded_size(bases[i].bytes * limits::kArchiveMemoryFactor) +
                           " of memory, more than is free on this machine; run patronusctl backup restore "
                           "--from TARGET on another machine");
    Result<> done = follower.take_base(bases[i], true);
    if (done.ok()) return i;
    if (archive.was_unreachable()) return done.error();
    if (passed_over.empty()) passed_over = done.message();
  }
  return Error::corrupt(passed_over + "; no earlier base snapshot is usable, so nothing can be restored");
}

Result<> check_undisputed(const Archive& archive, Index index) {
  for (const Dispute& dispute : archive.disputes()) {
    if (!dispute.covers(index)) continue;
    return Error::failed(
        "two clusters, one a copy of the other, have written to the archive after revision " +
        std::to_string(dispute.after.value) +
        ", so later data may come from the copy. Restore that revision, or accept data from either cluster "
        "by deleting object " +
        archive.full_name(marker_path(kDisputedMarker, dispute.after)));
  }
  return {};
}

// Retention removes a base before its parts and its log.
bool was_pruned(Archive& archive, const BaseName& base) {
  const Result<std::vector<BaseName>> listed = archive.bases();
  return listed.ok() && !listed->empty() && listed->front().index > base.index;
}

Error missing_log(const Archive& archive, Index after, const BaseName& base) {
  return Error::not_found("entries " + std::to_string(after.value + 1) + " to " +
                          std::to_string(base.index.value) + " are missing before base snapshot " +
                          archive.full_name(base.path()));
}

}  // namespace

Result<> read_base(Archive& archive, const BaseName& base, const ReplayHooks& hooks) {
  return Follower(archive, hooks).take_base(base, false);
}

Result<Replayed> replay(Archive& archive, const Point& point, const ReplayHooks& hooks,
                        const std::function<Result<>(std::string_view)>& write) {
  const std::vector<BaseName> bases = TRY(archive.bases());
  if (bases.empty())
    return Error::not_found("the archive of cluster " + archive.cluster().hex() + " has no base snapshot");
  const Index due =
      point.at_ms ? TRY(entry_at(archive, bases, *point.at_ms)) : point.revision.value_or(bases.back().index);
  std::vector<BaseName> starts = bases;
  std::erase_if(starts, [&](const BaseName& base) { return base.index > due; });
  if (starts.empty())
    return Error::not_found("the requested point is before the start of the archive at " +
                            moment_text(bases.front().index, bases.front().stamp.wall_ms));

  Follower follower(archive, hooks);
  std::string passed_over;
  size_t begun = TRY(take_newest_base(archive, starts, hooks, follower, passed_over));
  Result<> done = follower.follow(point, MUTANT(kReplayStopsAtWrongStamp) ? Index{} : due);
  const bool is_reached = follower.index() == point.revision;
  if (!point.stops_at_damage)
    TRY(check_undisputed(archive, done.ok() ? follower.index() : follower.index().next()));
  if (done.ok() && !is_reached && follower.is_at_end() && follower.index() < bases.back().index) {
    const auto later = std::ranges::upper_bound(bases, follower.index(), {}, &BaseName::index);
    done = missing_log(archive, follower.index(), *later);
  }
  if (!done.ok() && point.stops_at_damage && !archive.was_unreachable()) {
    if (hooks.warn)
      hooks.warn("changes after " + moment_text(follower.index(), follower.wall_ms()) +
                 " are unknown: " + done.message());
    done = {};
  }
  // The time that an error names as the last one must be restorable.
  if (!done.ok() && !follower.is_at_last_good(point))
    return follower.with_last_good(done.error().prefixed(passed_over.empty() ? "" : passed_over + ", and "));
  if (point.revision && !is_reached)
    return Error::not_found("the requested revision is past the end of the archive at " +
                            moment_text(follower.index(), follower.wall_ms()));
  if (!passed_over.empty() && hooks.warn)
    hooks.warn(passed_over + "; an earlier base snapshot was used instead");

  follower.finish_long_writes();
  if (hooks.finish) hooks.finish(*follower.store());
  Snapshot written{.index = follower.index()};
  if (write) written = TRY(write_snapshot(*follower.store(), write));
  return Replayed{written, follower.store()->hash(), follower.wall_ms(), starts[begun].index,
                  follower.is_at_end()};
}

Verification verify(Archive& archive, size_t bases_max, const ReplayHooks& hooks) {
  Result<std::vector<BaseName>> listed = archive.bases();
  if (!listed.ok()) return {.was_unreachable = true, .detail = listed.message()};
  std::vector<BaseName>& bases = *listed;
  if (bases.empty()) return {.detail = "the archive has no base snapshot"};
  if (const auto dispute = check_undisputed(archive, Index{UINT64_MAX}).failure())
    return {.detail = dispute->message};
  size_t first = bases.size() - 1;
  while (first > 0 && bases.size() - first < bases_max && archive.has_key(bases[first - 1].secret)) --first;
  const bool replays = std::all_of(bases.begin() + static_cast<ptrdiff_t>(first), bases.end(),
                                   [&](const BaseName& base) { return has_memory_for(base, hooks); });
  Follower follower(archive, hooks);
  std::string gap;
  for (size_t i = first; i < bases.size(); ++i) {
    const BaseName* next = i + 1 < bases.size() ? &bases[i + 1] : nullptr;
    Result<> done = follower.take_base(bases[i], replays);
    if (done.ok()) done = follower.follow(next != nullptr ? Point{.revision = next->index} : Point{});
    if (done.ok() && next != nullptr && follower.index() != next->index)
      done = missing_log(archive, follower.index(), *next);
    if (done.ok()) continue;
    if (next != nullptr && !archive.was_unreachable() && was_pruned(archive, bases[i])) {
      first = i + 1;
      follower.forget();
      continue;
    }
    // A gap is accepted if the next base declares it.
    if (next == nullptr || !next->follows_gap || archive.was_unreachable())
      return {.was_unreachable = archive.was_unreachable(),
              .needs_base = next == nullptr && !archive.was_unreachable(),
              .revision = follower.index(),
              .objects = follower.objects(),
              .detail = follower.with_last_good(done.error()).message,
              .is_corrupt = done.is(ErrorKind::kCorrupt)};
    gap = "; the archive has a known gap before " + rfc3339(next->stamp.wall_ms);
    follower.forget();
  }
  const std::string span = " from " + moment_text(bases[first].index, bases[first].stamp.wall_ms) + " to " +
                           moment_text(follower.index(), follower.wall_ms());
  return {true,
          false,
          false,
          follower.index(),
          follower.objects(),
          replays ? "a replay" + span + " matches the cluster's hashes" + gap
                  : "all objects" + span + " are intact; replay was skipped to save memory" + gap};
}

}  // namespace patronus::archive
