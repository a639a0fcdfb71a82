#include "io/storage/log/append_times.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "io/storage/file.h"

namespace patronus {
namespace {

Result<> prepare_trial(File& file, const AppendTrial& trial) {
  const size_t size = trial.count * trial.bytes;
  if (const int error = ::posix_fallocate(file.fd(), 0, static_cast<off_t>(size)); error != 0) {
    errno = error;
    return file_error("write", file.path());
  }
  if (trial.zeroed) TRY(file.write_at(0, std::string(size, '\0')));
  // Not only the data: the file's size and blocks must be on the disk too.
  return ::fsync(file.fd()) == 0 ? Result<>() : file_error("sync", file.path());
}

}  // namespace

Result<std::vector<Duration>> time_appends(const AppendTrial& trial) {
  using Clock = std::chrono::steady_clock;
  std::string path = trial.directory + "/append-times-XXXXXX";
  const int fd = ::mkostemp(path.data(), O_CLOEXEC);
  if (fd < 0) return file_error("create a file in", trial.directory);
  File file(fd, path);
  ::unlink(path.c_str());
  TRY(prepare_trial(file, trial));
  const std::string record(trial.bytes, 'x');
  std::vector<Duration> times;
  times.reserve(trial.count);
  const Clock::time_point begun = Clock::now();
  do {
    const Clock::time_point start = Clock::now();
    TRY(file.write_at(times.size() * trial.bytes, record));
    TRY(file.sync_data());
    times.push_back(Clock::now() - start);
  } while (times.size() < trial.count && Clock::now() - begun < trial.limit);
  return times;
}

}  // namespace patronus
