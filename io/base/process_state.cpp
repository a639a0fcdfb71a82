#include "io/base/process_state.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <initializer_list>
#include <system_error>
#include <vector>

namespace patronus {
namespace {

struct Inherited {
  std::vector<int> descriptors;
  mode_t mask = 0;
  sigset_t blocked{};
  bool ignores_children = false;
  rlimit core{};
};

Inherited& inherited() {
  static Inherited state;
  return state;
}

std::vector<int> open_descriptors() {
  std::vector<int> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error))
    all.push_back(std::atoi(at->path().filename().c_str()));
  // One of them was that of the directory.
  std::erase_if(all, [](int fd) { return ::fcntl(fd, F_GETFD) == -1; });
  return all;
}

// Standard input is opened for writing and standard output for reading, so that using them still fails as it
// would with closed descriptors. Standard error is discarded.
void open_standard_descriptors() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(fd, F_GETFD) != -1 || errno != EBADF) continue;
    // open() returns the lowest free number, which is `fd`, since all lower ones are open.
    const int flags = fd == STDOUT_FILENO ? O_RDONLY : O_WRONLY;
    if (::open("/dev/null", flags) != fd && ::open("/", O_RDONLY | O_DIRECTORY) != fd) ::_exit(1);
  }
}

}  // namespace

void reset_process_state(const char* name) {
  Inherited& before = inherited();
  before.descriptors = open_descriptors();
  open_standard_descriptors();
  before.mask = ::umask(077);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, &before.blocked);
  before.ignores_children = std::signal(SIGCHLD, SIG_DFL) == SIG_IGN;
  // The limit also protects child programs. A dump that the kernel pipes to a program ignores it, hence
  // PR_SET_DUMPABLE.
  if (::getrlimit(RLIMIT_CORE, &before.core) == 0) {
    const rlimit core{0, before.core.rlim_max};
    ::setrlimit(RLIMIT_CORE, &core);
  }
  ::prctl(PR_SET_DUMPABLE, 0);
  ::prctl(PR_SET_NAME, name);
}

void restore_inherited_state() {
  const Inherited& before = inherited();
  for (const int fd : open_descriptors()) {
    if (!std::ranges::contains(before.descriptors, fd)) ::close(fd);
  }
  ::umask(before.mask);
  ::setrlimit(RLIMIT_CORE, &before.core);
  if (before.ignores_children) std::signal(SIGCHLD, SIG_IGN);
  ::sigprocmask(SIG_SETMASK, &before.blocked, nullptr);
}

void close_inherited_descriptors() {
  for (const int fd : inherited().descriptors) {
    if (fd != STDERR_FILENO) ::close(fd);
  }
  open_standard_descriptors();
}

void ignore_stray_signals() {
  for (const NamedSignal& one : kStraySignals) std::signal(one.number, SIG_IGN);
}

void let_writes_fail() {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
}

}  // namespace patronus
