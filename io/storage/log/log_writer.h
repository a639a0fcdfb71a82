// Writes batches to the log on its own thread, each with one write and one fdatasync. Between batches it
// prepares the next segment and removes old ones. If the disk is full, it waits and tries again. Any other
// error is final: a failed fsync is never repeated.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/wal/format.h"
#include "io/base/worker.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"
#include "io/storage/log/segments.h"

namespace patronus {

class LogWriter {
 public:
  struct Done {
    Duration took{};
    std::string error;  // empty on success
  };
  // Whether the next segment can be created, or the disk is too full for it.
  struct Room {
    bool full = false;
    std::string reason;  // when full
  };

  // `first_segment` is the oldest existing segment. `notify` is called on the writer's thread when a result
  // is ready; it must not block. `retry` is the pause before the next attempt on a full disk.
  LogWriter(std::string directory, Incarnation incarnation, wal::Position position, uint64_t first_segment,
            std::function<void()> notify, Duration retry = limits::kLogSpaceRetry);
  // Finishes the current write, unless it waits for free space.
  ~LogWriter() = default;
  LogWriter(const LogWriter&) = delete;
  LogWriter& operator=(const LogWriter&) = delete;

  // Writes a batch. Submit the next one only after take_done() has returned a result. If the batch needs a
  // new segment and the disk is full, the write waits.
  void submit(wal::Write&& write);
  // Removes the segments before `first_kept` when there is nothing more urgent. They are removed in ascending
  // order, each durably before the next, so that a power failure never leaves a gap. If one can't be removed,
  // the next call tries again.
  void cut(uint64_t first_kept);
  // The result of the submitted write; nullopt while it is in progress.
  [[nodiscard]] std::optional<Done> take_done();
  // Set when the disk became full or has free space again. A full disk is reported early, while most of the
  // current segment is still unused.
  [[nodiscard]] std::optional<Room> take_room();

 private:
  struct Shared {
    std::optional<wal::Write> submitted;
    std::optional<Done> done;
    std::optional<Room> room_news;
    uint64_t first_kept = 0;
    bool cut_failed = false;
  };

  void run();
  // Nullopt if the writer was stopped while it waited for free space.
  [[nodiscard]] std::optional<Done> execute(const wal::Write& write);
  Result<> try_to_write(const wal::Write& write);
  // Does one step of preparing the next segment. An error matters only once the segment is needed.
  void prepare();
  // Waits for the retry pause, or until this writer can remove old segments. False if the writer must stop.
  [[nodiscard]] bool wait_for_room();
  void tell_room(bool full, std::string reason);
  [[nodiscard]] bool may_compact(const Shared& shared) const {
    return first_segment_ < shared.first_kept && !shared.cut_failed;
  }
  // Removes the oldest segment if it isn't needed. False if there is nothing to remove.
  [[nodiscard]] bool compact();
  [[nodiscard]] bool remove_first();

  const std::string directory_;
  const Incarnation incarnation_;
  const Duration retry_;

  // Used only by the writer's thread.
  File segment_;
  uint64_t segment_number_;
  uint64_t first_segment_;
  PreparedSegment next_;
  std::chrono::steady_clock::time_point next_step_;  // of preparing it
  bool prepare_failed_ = false;
  bool told_full_ = false;

  Worker<Shared> worker_;  // last, since its thread uses all other members
};

}  // namespace patronus
