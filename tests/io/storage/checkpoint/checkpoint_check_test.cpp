// The child process that checks a checkpoint store before the node opens it. It ends with the node, and holds
// none of the node's locks.
#include <gtest/gtest.h>

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <string>
#include <variant>

#include "core/base/limits.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/log/log_directory.h"

namespace patronus::checkpoint_check_test {
namespace {

constexpr size_t kMapBytes = 64 * limits::kMiB;
constexpr timespec kPatience{30, 0};

class CheckpointCheck : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = ::testing::TempDir() + "patronus-check-XXXXXX";
    path_ = ::mkdtemp(pattern.data());
    ASSERT_TRUE(CheckpointStore::open(checkpoint_path(path_), kMapBytes).ok());
  }
  void TearDown() override {
    if (held_ >= 0) ::close(held_);
    std::filesystem::remove_all(path_);
  }

  // Blocks every process that opens the checkpoint store from now on, and lets this process learn about it by
  // a signal (a file lease). Returns false if the file system has no leases.
  bool hold_checkpoint() {
    sigset_t told;
    sigemptyset(&told);
    sigaddset(&told, SIGIO);
    ::sigprocmask(SIG_BLOCK, &told, nullptr);
    held_ = ::open(checkpoint_path(path_).c_str(), O_RDWR | O_CLOEXEC);
    return held_ >= 0 && ::fcntl(held_, F_SETLEASE, F_WRLCK) == 0;
  }
  static bool somebody_opens_it() {
    sigset_t told;
    sigemptyset(&told);
    sigaddset(&told, SIGIO);
    return ::sigtimedwait(&told, nullptr, &kPatience) == SIGIO;
  }

  std::string path_;
  int held_ = -1;
};

// A supervisor restarts a killed node at once, even if the node was killed during the check.
TEST_F(CheckpointCheck, KeepsNoLockOfANodeThatWasKilled) {
  if (!hold_checkpoint()) GTEST_SKIP() << "no leases on this file system: " << std::strerror(errno);
  const pid_t node = ::fork();
  if (node == 0) {
    ::close(held_);
    const auto locked = lock_directory(path_);
    if (!locked.ok()) ::_exit(1);
    (void)check_readable(checkpoint_path(path_), kMapBytes);
    ::_exit(2);
  }
  ASSERT_TRUE(somebody_opens_it());
  ASSERT_FALSE(lock_directory(path_).ok()) << "it is the node's";
  ASSERT_EQ(::kill(node, SIGKILL), 0);
  int status = 0;
  ASSERT_EQ(::waitpid(node, &status, 0), node);
  ASSERT_TRUE(WIFSIGNALED(status)) << WEXITSTATUS(status);
  const auto again = lock_directory(path_);
  EXPECT_TRUE(again.ok()) << again.message();
}

}  // namespace
}  // namespace patronus::checkpoint_check_test
