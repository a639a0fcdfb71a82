// The log and the checkpoint store of a simulated machine, on a disk that may be slow, full or failing.
#include <utility>

#include "io/storage/directory/own_files.h"
#include "io/storage/snapshot/format.h"
#include "sim/world/files/files.h"
#include "sim/world/host.h"

namespace patronus::sim {

using namespace std::chrono_literals;

void Host::set_disk_full(bool full) {
  if (std::exchange(disk_is_full_, full) == full) return;
  trace_.line(events_.now(), name_, full ? "has a full disk" : "has room on its disk again");
  if (full) return;
  const bool was_told = !std::exchange(has_next_segment_, true);
  for (std::function<void()>& what : std::exchange(waits_for_room_, {})) what();
  if (was_told) run(process_, [](Driver& driver) { driver.log_is_full(false); });
}

void Host::lose_files(bool is_unmounted) {
  trace_.line(events_.now(), name_, is_unmounted ? "has its volume unmounted" : "has its files deleted");
  files_are_deleted_ = !is_unmounted;
  const FilesLost lost{"the files are gone",
                       is_unmounted ? FilesLost::Place::kOtherDisk : FilesLost::Place::kUsable};
  events_.after(delays_.between(0s, 1s), [this, process = process_, lost] {
    run(process, [lost](Driver& driver) { driver.files_lost(lost); });
  });
}

void Host::mount_again() {
  run(process_, [](Driver& driver) { driver.files_lost({}); });
}

void Host::replace_lost_files(const Quarantine& wanted) {
  events_.after(kTurn, [this, wanted, process = process_] {
    if (process != process_ || !is_up()) return;
    const Store& state = node().store();
    std::string snapshot;
    snapshot::Encoder encoder(state.checkpoint_end(), snapshot);
    state.for_each_row(
        [&](std::string_view key, const RowValue& value) { encoder.add(key, value.text(), snapshot); });
    encoder.finish(snapshot);
    const Index applied = state.applied();
    std::vector<wal::Write> log = log_in_memory(node().raft(), applied, profile_.segment_bytes);
    end_process(wanted.saves_state ? "ends, to save its state" : "ends, to get its state from the others");
    files_are_deleted_ = false;
    database_.lose();
    wanted.saves_state ? disk_.refill(std::move(snapshot), applied, std::move(log))
                       : disk_.quarantine(wanted.cluster);
    start_again();
  });
}

void Host::write_log(wal::Write&& write) {
  if (has_next_segment_ || !write.new_segment) {
    if (write.new_segment && disk_is_full_) {
      has_next_segment_ = false;
      events_.after(1ms, [this, process = process_] {
        if (process != process_ || has_next_segment_) return;
        run(process_, [](Driver& driver) { driver.log_is_full(true); });
      });
    }
    return write_to_disk(std::move(write));
  }
  waits_for_room_.emplace_back([this, process = process_, moved = std::move(write)] {
    if (process == process_) write_to_disk(wal::Write(moved));
  });
}

void Host::write_to_disk(wal::Write&& write) {
  log_bytes_ += write.bytes.size();
  disk_.write(std::move(write));
  const Duration took = delays_.between(profile_.sync_min, profile_.sync_max) + disk_slowness_;
  events_.after(took, [this, process = process_, took] {
    if (process != process_) return;
    // A failed sync is never repeated (scenario 19). Any part of the unsynced data may be on disk.
    if (std::exchange(fails_sync_, false)) {
      ++failed_syncs_;
      end_process("can't sync its log, and ends");
      return start_again();
    }
    // The disk continues while a process is frozen; only the notification waits.
    if (files_) files_->write(disk_);
    disk_.synced();
    run(process, [took](Driver& driver) { driver.log_written(took); });
  });
}

// Removes one segment after the other, each durably before the next.
void Host::compact_log(uint64_t first_kept_segment) {
  events_.after(delays_.between(profile_.sync_min, profile_.sync_max),
                [this, process = process_, first_kept_segment] {
                  if (process != process_ || !disk_.remove_one(first_kept_segment)) return;
                  ++segments_removed_;
                  if (files_) files_->cut(disk_);
                  compact_log(first_kept_segment);
                });
}

void Host::read_log(const wal::Extent& extent) {
  events_.after(delays_.between(10us, 2ms) + disk_slowness_, [this, process = process_, extent] {
    if (process != process_) return;
    ++log_reads_;
    std::optional<std::vector<Entry>> entries = disk_.read(extent);
    const LogRead read = entries ? LogRead{std::move(*entries)} : LogRead{{}, "the segment is gone"};
    run(process, [read](Driver& driver) { driver.log_read(LogRead(read)); });
  });
}

void Host::checkpoint(Checkpoint&& piece) {
  disk_.take(std::move(piece));
  if (!disk_is_full_) return take_checkpoint();
  waits_for_room_.emplace_back([this, process = process_] {
    if (process == process_) take_checkpoint();
  });
}

void Host::take_checkpoint() {
  const Duration took = delays_.between(profile_.sync_min, 2 * profile_.sync_max) + disk_slowness_;
  events_.after(took, [this, process = process_] {
    if (process != process_) return;
    if (disk_.commits()) {
      if (files_) files_->checkpoint(disk_);
      disk_.checkpointed();
      ++checkpoints_;
    }
    run(process, [](Driver& driver) { driver.checkpoint_taken(); });
  });
}

}  // namespace patronus::sim
