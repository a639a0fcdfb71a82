// The driver's handling of the write-ahead log: writes batches, reads entries back, and tracks the free
// space.
#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/programs/driver/driver.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

// A write to the log that takes longer than this makes the node unready.
constexpr Duration kLogWriteTimeout = std::chrono::seconds(5);

}  // namespace

bool Driver::perform_log(Effect& effect) {
  if (const auto* cut = std::get_if<CompactLog>(&effect)) {
    if (const std::optional<uint64_t> first = segments_.release(cut->through)) {
      extents_.forget_before(*first);
      ports_.compact_log(*first);
    }
    return true;
  }
  const auto* read = std::get_if<ReadLog>(&effect);
  if (read == nullptr) return false;
  const wal::Extent* extent = extents_.find(read->wanted);
  PATRONUS_ASSERT(extent != nullptr, "what the log has left to the disk is there");
  ports_.read_log(*extent);
  return true;
}

void Driver::log_read(LogRead&& read) {
  now_ = ports_.now();
  step(std::move(read));
  services_.backups.archiver.look_soon();
}

// Group commit: everything that arrived during the last write is written with one write and one sync.
void Driver::write_log() {
  if (writing_ || to_write_.empty() || stopped_) return;
  std::vector<Persist> batch;
  // While there is no next segment, write only what still fits into the current one.
  const size_t left = segment_bytes_ - std::min<size_t>(segment_bytes_, encoder_.position().offset);
  const size_t bytes_max = log_is_full_ ? std::min(batch_bytes_max_, left) : batch_bytes_max_;
  size_t bytes = wal::kBatchHeaderBytes + wal::kAlignment + wal::kHardRecordBytesMax;
  size_t records = 0;
  while (!to_write_.empty()) {
    const size_t more = wal::batch_bytes(to_write_.front());
    records += 1 + to_write_.front().entries.size();
    const bool full =
        bytes + more > bytes_max || records > limits::kWalRecordsPerBatchMax || BUGGIFY(kOneWriteBatch);
    if (full && !batch.empty()) break;
    bytes += more;
    batch.push_back(std::move(to_write_.front()));
    to_write_.pop_front();
  }
  wal::Write write = encoder_.encode(batch);
  const wal::Place position{write.segment, write.offset, write.offset + write.bytes.size()};
  writing_ =
      Writing{write.through, position, write.new_segment.has_value(), write.last_entry, std::move(batch)};
  writing_since_ = now_.mono;
  report(LogWriteBegan{});
  metrics_.wal_bytes += write.bytes.size();
  ports_.write_log(std::move(write));
}

void Driver::log_written(Duration took) {
  now_ = ports_.now();
  PATRONUS_ASSERT(writing_.has_value(), "a write that is done was under way");
  const PersistId through = writing_->through;
  segments_.written(writing_->place.segment, writing_->new_segment, writing_->last_entry);
  // Record the extents only after the write, since an extent is read as a whole.
  for (const Persist& persist : writing_->batch) {
    for (const Entry& entry : persist.entries) extents_.add(entry, writing_->place);
  }
  writing_.reset();
  metrics_.wal_fsync.observe(took);
  recorder_.wrote_log(took);
  if (!has_lost_files_) report(ComponentReport{"wal"});
  if (!std::exchange(boot_is_durable_, true)) links_.start(now_.mono);
  later_.emplace_back(WriteDone{through, took});
  performing_ = true;
  for (Gate::Gated& effect : gate_.release(through)) pass(std::move(effect));
  process_events();
}

void Driver::log_is_full(bool full) {
  now_ = ports_.now();
  log_is_full_ = full;
  step(Wake{});
}

void Driver::files_lost(FilesLost lost) {
  now_ = ports_.now();
  has_lost_files_ = !lost.what.empty();
  report(ComponentReport{"wal", !has_lost_files_, lost.what});
  report(std::move(lost));
  step(Wake{});
}

// Bytes left in the last segment, minus those already waiting to be written. nullopt if there will be another
// segment.
std::optional<size_t> Driver::log_space() const {
  // A long write must be finished before the state can be saved.
  const bool lacks_files = has_lost_files_ && !MUTANT(kWriteToDeletedFiles);
  if (lacks_files && node_.store().long_writes().empty()) return 0;
  // While a checkpoint waits for disk space, the log must also stop growing once its entries use too much
  // memory.
  const bool is_stalled = lacks_files || (checkpoint_waits_ && node_.is_backlogged());
  const size_t most = is_stalled ? node_.context().boot.log_reserve.margin - 1 : SIZE_MAX;
  if (!log_is_full_) return is_stalled ? std::optional(most) : std::nullopt;
  // The write needs a new segment, which doesn't exist yet.
  if (writing_ && writing_->new_segment) return 0;
  size_t queued = 0;
  for (const Persist& persist : to_write_) queued += wal::kBatchHeaderBytes + wal::batch_bytes(persist);
  const size_t left = segment_bytes_ - std::min<size_t>(segment_bytes_, encoder_.position().offset);
  return std::min(most, left - std::min(left, queued));
}

void Driver::check_log_health() {
  if (writing_ && now_.mono - writing_since_ > kLogWriteTimeout) {
    report(ComponentReport{"wal", false, "a log write is taking longer than five seconds"});
  }
}

Instant Driver::log_health_deadline() const {
  if (!writing_) return Instant::never();
  return std::max(writing_since_ + kLogWriteTimeout, now_.mono) + kLogWriteTimeout;
}

void Driver::note_commit() {
  const Raft& raft = node_.raft();
  if (raft.applicable() <= noted_commit_) return;
  noted_commit_ = raft.applicable();
  ports_.note_commit({noted_commit_, raft.log().term_at(noted_commit_).value_or(Term{})});
}

}  // namespace patronus
