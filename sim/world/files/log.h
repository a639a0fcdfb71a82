// The log of a simulated machine in real segments, which production's LogWriter writes
// (sim/world/files/files.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/storage/log/log_writer.h"
#include "sim/world/disk.h"
#include "sim/world/files/bell.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class LogFiles {
 public:
  LogFiles(std::string directory, size_t segment_bytes, Track& tape)
      : directory_(std::move(directory)), segment_bytes_(segment_bytes), tape_(tape) {}

  // While no process runs: gives the segments the bytes that the simulated disk has.
  void follow(const Disk& disk) const;
  // Production has opened the directory.
  void start(const wal::Recovered& recovered);
  // Writes what the disk is about to make durable. The next call waits for the result.
  void write(const Disk& disk);
  // The disk has removed old segments.
  void cut(const Disk& disk);
  // Waits for all that was begun, and ends the writer.
  void stop();
  // Throws a violation if the segments differ from the disk's.
  void compare(const Disk& disk) const;

  // In ascending order.
  std::vector<uint64_t> segments() const;
  uint64_t writes() const { return writes_; }

 private:
  void finish_write();
  void expect_news(bool is_full);
  void compare(const wal::SegmentBytes& wanted) const;

  const std::string directory_;
  const size_t segment_bytes_;
  Track& tape_;
  Bell bell_;
  uint64_t in_use_ = 0;
  uint64_t first_ = 0;
  bool is_writing_ = false;
  uint64_t writes_ = 0;
  std::unique_ptr<LogWriter> writer_;  // last, since it rings the bell
};

}  // namespace patronus::sim
