// Makes batches of bytes durable, one at a time, in each of the ways that Linux offers. The file is filled
// with zeros once and then overwritten in a circle, so no segment is ever prepared or removed.
#pragma once

#include <liburing.h>
#include <semaphore.h>

#include <array>
#include <memory>

#include <string>
#include <string_view>

#include "io/storage/file.h"

namespace patronus::floor {

// Who waits for the disk.
enum class SyncBy { kThread, kLoop, kUring };

struct LogOptions {
  std::string directory;
  SyncBy sync_by = SyncBy::kThread;
  bool direct = false;  // whole blocks with O_DIRECT, instead of the page cache
};

// Lives as long as the process.
class Log {
 public:
  explicit Log(const LogOptions& options);
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  // Begins to write and sync at most 4 MiB. True if they are durable already. Otherwise done_fd() gets an
  // edge-triggered event once they are; then call end().
  [[nodiscard]] bool begin(std::string_view bytes);
  void end();
  int done_fd() const { return done_.fd(); }

 private:
  static constexpr size_t kBlockBytes = 4096;
  struct alignas(kBlockBytes) Buffer : std::array<char, size_t{4} * 1024 * 1024 + 2 * kBlockBytes> {};

  void stage(std::string_view bytes);
  void write_and_sync();
  void submit_to_ring();

  const LogOptions options_;
  File file_;
  File done_;
  size_t end_ = 0;  // where the next batch belongs
  std::unique_ptr<Buffer> buffer_ = std::make_unique<Buffer>();
  size_t staged_at_ = 0;  // where the buffer's first byte belongs
  size_t staged_bytes_ = 0;
  io_uring ring_{};
  sem_t submitted_{};
};

}  // namespace patronus::floor
