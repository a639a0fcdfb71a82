#include "io/programs/uv/script_child.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <memory>
#include <new>
#include <optional>
#include <vector>

#include "io/base/exit_codes.h"
#include "io/node/scripts/digest.h"
#include "io/node/scripts/engine.h"
#include "io/node/scripts/limits.h"
#include "io/programs/uv/script_link.h"

// It exists only in a build with a sanitizer.
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming): the sanitizer's name
extern "C" [[gnu::weak]] void __sanitizer_set_report_path(const char* path);

namespace patronus::uv {
namespace {

class ParentChannel final : public scripts::Channel {
 public:
  explicit ParentChannel(ScriptLink& link) : link_(link) {}

  // Blocks until the whole message is in the ring. That can't deadlock, since the node sends nothing
  // meanwhile.
  void say(std::string&& message) override {
    has_asked_ = message.starts_with(static_cast<char>(scripts::Question::kTag));
    for (link_.post(message); link_.has_output(); link_.flush()) wait();
  }

  std::optional<std::string> hear() override {
    std::optional<std::string> message = link_.take();
    for (; !message; message = link_.take()) wait();
    return message;
  }

 private:
  void wait() {
    if (link_.is_broken()) ::_exit(kExitError);
    if (has_asked_ && link_.spin()) return;
    if (link_.doze() && !link_.wake_up()) ::_exit(0);
  }

  ScriptLink& link_;
  bool has_asked_ = false;
};

// Makes this process die with its parent. False if it wasn't started by a node, or if that node has already
// died.
bool bind_to_parent() {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ucred peer{};
  socklen_t size = sizeof(peer);
  return ::getsockopt(STDIN_FILENO, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid == ::getppid();
}

// Sets the limit relative to what is already mapped, which is terabytes with a sanitizer.
void limit_address_space() {
  rlim_t pages = 0;
  rlimit limit{};
  if (!(std::ifstream("/proc/self/statm") >> pages) || ::getrlimit(RLIMIT_AS, &limit) != 0) return;
  const rlim_t bytes = pages * static_cast<rlim_t>(::sysconf(_SC_PAGESIZE)) + limits::kLuaProcessBytesMax;
  limit.rlim_cur = limit.rlim_max = std::min(limit.rlim_cur, bytes);
  ::setrlimit(RLIMIT_AS, &limit);
}

// Installs a seccomp filter, and exits if that fails. The filter allows only the calls for the link, for
// memory and for exiting, plus the clock (for allocators) and futexes (for exceptions).
void forbid_system_calls() {
#if defined(__x86_64__) || defined(__aarch64__)
#ifdef __x86_64__
  constexpr uint32_t kArchitecture = AUDIT_ARCH_X86_64;
#else
  constexpr uint32_t kArchitecture = AUDIT_ARCH_AARCH64;
#endif
  std::vector<uint32_t> allowed{
      SYS_read,         SYS_write,           SYS_mmap,        SYS_munmap, SYS_mremap,     SYS_brk,
      SYS_madvise,      SYS_mprotect,        SYS_futex,       SYS_exit,   SYS_exit_group, SYS_clock_gettime,
      SYS_rt_sigreturn, SYS_restart_syscall, SYS_sigaltstack, SYS_sendto, SYS_getcpu};
  // A sanitizer tests whether memory is readable by writing it to a pipe.
  if (__sanitizer_set_report_path != nullptr)
    allowed.insert(allowed.end(), {SYS_pipe2, SYS_fcntl, SYS_close});
  constexpr sock_filter kRefuse{BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM};
  std::vector<sock_filter> filter{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, arch)},
                                  {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, kArchitecture},
                                  kRefuse,
                                  {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)}};
  for (const uint32_t number : allowed) {
    filter.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 1, number});
    filter.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW});
  }
  filter.push_back(kRefuse);
  const sock_fprog program{static_cast<uint16_t>(filter.size()), filter.data()};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0)
    ::_exit(kExitError);
#endif
}

}  // namespace

bool can_confine_scripts() {
#if defined(__x86_64__) || defined(__aarch64__)
  // A kernel that would install the filter tries to read it.
  static const bool kCan = ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) != 0 && errno == EFAULT;
  return kCan;
#else
  return false;
#endif
}

void run_script_child() {
  if (!bind_to_parent()) {
    std::fputs("patronusd: this argument is for internal use only\n", stderr);
    ::_exit(kExitUsage);
  }
  ::prctl(PR_SET_NAME, "patronus-lua");
  // If memory runs out, the kernel ends this process rather than the node.
  std::ofstream("/proc/self/oom_score_adj") << 1000;
  ::prctl(PR_SET_DUMPABLE, 0);
  std::set_new_handler([] { ::_exit(kExitError); });
  (void)scripts::digest_of("");
  const std::unique_ptr<ScriptLink> link =
      ScriptLink::open(ScriptLink::End::kProcess, STDIN_FILENO, STDOUT_FILENO);
  if (!link) ::_exit(kExitError);
  ::close(STDOUT_FILENO);
  limit_address_space();
  if (can_confine_scripts()) forbid_system_calls();
  ParentChannel channel(*link);
  scripts::Engine(channel).serve();
  ::_exit(0);
}

}  // namespace patronus::uv
