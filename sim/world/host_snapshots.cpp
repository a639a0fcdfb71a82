// State transfer on a simulated machine: a snapshot is made from the checkpoint store, received in parts, and
// installed before the node starts.
#include <algorithm>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/wal/judgement.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/state_copy.h"
#include "sim/world/files/files.h"
#include "sim/world/host.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// Smaller than in production, so that small snapshots have several parts too.
constexpr size_t kPartBytes = 3'000;
// As in production, the name of an unfinished upload ends with this.
constexpr std::string_view kIncoming = ".incoming";

using Snapshots = std::map<std::string, std::pair<SnapshotInfo, std::string>>;

// A part of a snapshot that an operator brings here. The snapshot is whole once it can be read to its end.
void take_upload(Snapshots& kept, const SnapshotQuery& query, WallTime now, SnapshotAnswer& answer) {
  if (const auto there = kept.find(query.id); there != kept.end()) {
    answer.found = {there->second.first};
    answer.at_end = true;
    return;
  }
  const std::string name = query.id + std::string(kIncoming);
  std::string& bytes = kept[name].second;
  answer.wanted = bytes.size();
  answer.is_out_of_step = query.offset != bytes.size();
  if (answer.is_out_of_step) return;
  bytes += query.bytes;
  answer.wanted = bytes.size();
  snapshot::Decoder decoder([](std::string_view, std::string_view) -> Result<> { return {}; });
  Result<> read = decoder.feed(bytes);
  if (read.ok() && !decoder.finish().ok()) return;  // more follows
  if (read.ok() && snapshot_id(decoder.snapshot()) != query.id)
    read = Error::corrupt("its content does not fit its name");
  if (!read.ok()) {
    answer.damage = read.message();
  } else {
    answer.found = {{query.id, decoder.snapshot().index, bytes.size(), now}};
    answer.at_end = true;
    kept[query.id] = {answer.found.front(), std::move(bytes)};
  }
  kept.erase(name);
}

}  // namespace

void Host::make_transfer_copy() {
  events_.after(delays_.between(profile_.sync_max, 4 * profile_.sync_max), [this, process = process_] {
    if (process != process_) return;
    SnapshotMade made;
    auto encoded = encoded_checkpoint();
    if (!encoded.ok()) {
      made.failure = encoded.message();
    } else {
      snapshot_ = std::move(*encoded);
      made.snapshot = snapshot_->first;
      if (files_) files_->copy_state(*made.snapshot);
      const std::vector<Term>& terms = disk_.durable_terms();
      snapshot_terms_[{made.snapshot->index, made.snapshot->hash}].assign(
          terms.begin(), terms.begin() + static_cast<std::ptrdiff_t>(made.snapshot->index.value));
    }
    run(process, [made](Driver& driver) { driver.snapshot_made(SnapshotMade(made)); });
  });
}

Result<std::pair<Snapshot, std::string>> Host::encoded_checkpoint() {
  const Disk::CheckpointStore& checkpoint_store = disk_.checkpoint_store();
  if (disk_is_full_) return Error::failed("the disk is full");
  if (!checkpoint_store.end.base.index) return Error::not_found("there is no checkpoint yet");
  std::string bytes;
  StateCopy copy(checkpoint_store.end, bytes);
  Result<> done;
  for (auto row = checkpoint_store.rows.begin(); row != checkpoint_store.rows.end() && done.ok(); ++row)
    done = copy.add(row->first, row->second, bytes);
  if (done.ok()) done = copy.finish(bytes);
  if (done.ok()) return std::pair(copy.snapshot(), std::move(bytes));
  if (!disk_.is_damaged())
    throw Violation("checkpoint", name_ + " finds damage where there is none: " + done.message());
  ++rot_found_;
  run(process_,
      [reason = done.message()](Driver& driver) { driver.checkpoint_damaged(std::string(reason)); });
  return done.error().prefixed("the checkpoint is damaged: ");
}

void Host::make_snapshot(uint64_t ticket) {
  events_.after(
      delays_.between(profile_.sync_max, 4 * profile_.sync_max), [this, process = process_, ticket] {
        if (process != process_) return;
        SnapshotAnswer answer;
        answer.ticket = ticket;
        auto encoded = encoded_checkpoint();
        if (special_.failing_snapshots > 0) {
          --special_.failing_snapshots;
          encoded = Error::failed("the disk fails");
        }
        if (!encoded.ok()) {
          answer.failure = encoded.message();
        } else {
          const auto& [snapshot, bytes] = *encoded;
          const std::string id = snapshot_id(snapshot);
          answer.found = {{id, snapshot.index, snapshot.bytes, clock().wall}};
          if (files_) files_->save_snapshot(answer.found.front(), bytes);
          snapshots_[id] = {answer.found.front(), bytes};
        }
        run(process, [answer](Driver& driver) { driver.snapshot_answered(SnapshotAnswer(answer)); });
      });
}

bool Host::query_snapshots(SnapshotQuery&& query) {
  if (refused_queries_ > 0) {
    --refused_queries_;
    return false;
  }
  SnapshotAnswer answer;
  answer.ticket = query.ticket;
  if (query.task == SnapshotTask::kList) {
    for (const auto& [id, snapshot] : snapshots_) {
      if (!id.ends_with(kIncoming)) answer.found.push_back(snapshot.first);
    }
  } else if (query.task == SnapshotTask::kKeep) {
    take_upload(snapshots_, query, clock().wall, answer);
  } else if (const auto at = snapshots_.find(query.id); at != snapshots_.end()) {
    const auto& info = at->second.first;
    const auto& bytes = at->second.second;
    const auto read = [&bytes](uint64_t offset, size_t bytes_max) {
      const size_t from = std::min<size_t>(offset, bytes.size());
      return Result<std::string>(bytes.substr(from, bytes_max));
    };
    if (query.task == SnapshotTask::kCheck || query.task == SnapshotTask::kRows) {
      answer.found = {info};
      reading_.answer(query, read, answer);
    } else if (query.task == SnapshotTask::kPart && query.offset < info.bytes) {
      answer.found = {info};
      answer.bytes = bytes.substr(query.offset, kPartBytes);
    }
  }
  events_.after(delays_.between(10us, 2ms), [this, process = process_, answer] {
    run(process, [answer](Driver& driver) { driver.snapshot_answered(SnapshotAnswer(answer)); });
  });
  return true;
}

void Host::read_part(SendPart&& wanted) {
  events_.after(delays_.between(10us, 2ms), [this, process = process_, moved = std::move(wanted)] {
    if (process != process_) return;
    std::string bytes;
    if (snapshot_ && snapshot_->first == moved.snapshot)
      bytes = snapshot_->second.substr(moved.offset, limits::kTransferPartBytes);
    if (files_) files_->snapshots().read(moved, bytes);
    run(process, [moved, bytes](Driver& driver) { driver.part_read(moved, std::string(bytes)); });
  });
}

void Host::keep_part(SnapshotPart&& part) {
  if (!incoming_ || incoming_->first != part.snapshot)
    incoming_ = {part.snapshot, std::string(part.snapshot.bytes, '\0')};
  PartWritten kept{part.offset, disk_is_full_ ? "the disk is full" : ""};
  if (files_) files_->snapshots().keep(part, disk_is_full_);
  if (!kept.failure.empty()) ++special_.parts_refused;
  if (kept.failure.empty()) incoming_->second.replace(part.offset, part.bytes.size(), part.bytes.view());
  events_.after(delays_.between(10us, 2ms), [this, process = process_, kept] {
    run(process, [kept](Driver& driver) { driver.part_kept(PartWritten(kept)); });
  });
}

void Host::install_snapshot(const Snapshot& snapshot) {
  if (!incoming_ || incoming_->first != snapshot)
    throw Violation("snapshot", name_ + " installs what it has not fetched");
  events_.after(delays_.between(profile_.sync_min, profile_.sync_max), [this, process = process_, snapshot] {
    if (process != process_ || !is_up()) return;
    disk_.keep_snapshot({std::move(incoming_->second), snapshot_terms_.at({snapshot.index, snapshot.hash})});
    if (files_) files_->snapshots().arrive(snapshot, disk_.snapshot()->bytes);
    end_process("ends, to begin again from the state that it has fetched");
    start_again();
  });
}

void Host::start_again() {
  events_.after(delays_.between(1ms, 50ms), [this, process = process_] {
    if (process == process_) start();
  });
}

// Power may also fail while a node prepares to start.
bool Host::is_struck() {
  if (!(profile_.crashes || profile_.power_cuts) || !tape_.chance(100)) return false;
  ++struck_installs_;
  trace_.line(events_.now(), name_, "loses power before it has started");
  start_again();
  return true;
}

bool Host::take_what_arrived() {
  const std::optional<Disk::Arrived>& arrived = disk_.snapshot();
  if (!arrived) return true;
  Disk::CheckpointStore checkpoint_store;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) -> Result<> {
    checkpoint_store.rows.emplace(key, value);
    return {};
  });
  Result<> done = decoder.feed(arrived->bytes);
  if (done.ok()) done = decoder.finish();
  if (!done.ok()) throw Violation("snapshot", name_ + ": " + done.message());
  checkpoint_store.end = *decoder.end();
  if (checkpoint_store.end.base.index <= disk_.checkpoint_store().end.base.index)
    throw Violation("snapshot", name_ + " has fetched a state that is older than its own");
  disk_.install(std::move(checkpoint_store));
  ++installs_;
  return !is_struck();
}

bool Host::restart_log_if_needed(wal::Recovered& recovered) {
  const Disk::CheckpointStore& checkpoint_store = disk_.checkpoint_store();
  const CheckpointOrigin origin{checkpoint_store.incarnation, checkpoint_store.end.base,
                                checkpoint_store.installed};
  if (judge_boot(recovered, origin).verdict != BootVerdict::kLogLeftBehind) return true;
  set_disk_full(false);
  const wal::Write first = restart_log(recovered, checkpoint_store.end.base, profile_.segment_bytes);
  disk_.start_rebuild(first);
  if (is_struck()) return false;
  while (disk_.remove_one(first.segment)) {
    if (is_struck()) return false;
  }
  recovered = disk_.recover();
  return true;
}

}  // namespace patronus::sim
