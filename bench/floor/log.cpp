#include "bench/floor/log.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <thread>

#include "bench/floor/system_call.h"
#include "core/base/assert.h"
#include "io/base/short_slice.h"

namespace patronus::floor {
namespace {

constexpr size_t kFileBytes = size_t{16} * 1024 * 1024;
constexpr size_t kZeroedAtOnce = size_t{128} * 1024;

// liburing returns the negative errno.
int checked_ring(int result, const char* what) {
  if (result < 0) errno = -result;
  return checked(result, what);
}

}  // namespace

Log::Log(const LogOptions& options)
    : options_(options), done_(checked(::eventfd(0, EFD_NONBLOCK), "make an eventfd"), "eventfd") {
  const int flags = O_TMPFILE | O_RDWR | (options.direct ? O_DIRECT : 0);
  file_ = File(checked(::open(options.directory.c_str(), flags, 0600), "create the log"), "the log");
  for (size_t at = 0; at < kFileBytes; at += kZeroedAtOnce)
    checked(::pwrite(file_.fd(), buffer_->data(), kZeroedAtOnce, static_cast<off_t>(at)), "fill the log");
  checked(::fsync(file_.fd()), "sync the log");
  if (options.sync_by == SyncBy::kUring) {
    checked_ring(io_uring_queue_init(4, &ring_, 0), "use io_uring");
    checked_ring(io_uring_register_eventfd(&ring_, done_.fd()), "use io_uring");
  } else if (options.sync_by == SyncBy::kThread) {
    checked(::sem_init(&submitted_, 0, 0), "make a semaphore");
    std::thread([this] {
      ask_for_short_slices();
      while (true) {
        if (::sem_wait(&submitted_) != 0) continue;
        write_and_sync();
        checked(::eventfd_write(done_.fd(), 1), "wake the loop");
      }
    }).detach();
  }
}

bool Log::begin(std::string_view bytes) {
  stage(bytes);
  switch (options_.sync_by) {
    case SyncBy::kLoop:
      write_and_sync();
      return true;
    case SyncBy::kThread:
      checked(::sem_post(&submitted_), "wake the log's thread");
      break;
    case SyncBy::kUring:
      submit_to_ring();
      break;
  }
  return false;
}

// A direct write covers whole blocks, so it repeats what the first one has already.
void Log::stage(std::string_view bytes) {
  PATRONUS_ASSERT(bytes.size() + 2 * kBlockBytes <= buffer_->size(), "a batch fits the buffer");
  if (end_ + bytes.size() > kFileBytes) end_ = staged_at_ = 0;
  const size_t repeated = options_.direct ? end_ % kBlockBytes : 0;
  std::memmove(buffer_->data(), buffer_->data() + (end_ - repeated - staged_at_), repeated);
  std::memcpy(buffer_->data() + repeated, bytes.data(), bytes.size());
  staged_at_ = end_ - repeated;
  staged_bytes_ = repeated + bytes.size();
  end_ += bytes.size();
  if (options_.direct) staged_bytes_ = (staged_bytes_ + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

void Log::write_and_sync() {
  checked(::pwrite(file_.fd(), buffer_->data(), staged_bytes_, static_cast<off_t>(staged_at_)),
          "write the log");
  checked(::fdatasync(file_.fd()), "sync the log");
}

// The kernel gives a buffered write to one of its threads, so that is quicker done here.
void Log::submit_to_ring() {
  io_uring_sqe* request = io_uring_get_sqe(&ring_);
  if (options_.direct) {
    io_uring_prep_write(request, file_.fd(), buffer_->data(), static_cast<unsigned>(staged_bytes_),
                        staged_at_);
    request->rw_flags = RWF_DSYNC;
  } else {
    checked(::pwrite(file_.fd(), buffer_->data(), staged_bytes_, static_cast<off_t>(staged_at_)),
            "write the log");
    io_uring_prep_fsync(request, file_.fd(), IORING_FSYNC_DATASYNC);
  }
  checked_ring(io_uring_submit(&ring_), "submit to io_uring");
}

void Log::end() {
  if (options_.sync_by != SyncBy::kUring) return;
  io_uring_cqe* completion = nullptr;
  checked_ring(io_uring_wait_cqe(&ring_, &completion), "wait for io_uring");
  checked_ring(completion->res, "write and sync the log");
  io_uring_cqe_seen(&ring_, completion);
}

}  // namespace patronus::floor
