#include "io/programs/uv/script_processes.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <optional>
#include <system_error>
#include <utility>

#include "core/node/scripts/messages.h"
#include "io/programs/uv/memory_limit.h"
#include "io/programs/uv/script_child.h"

namespace patronus::uv {
namespace {

// A script that got a response usually sends its next request at once. Waiting for it briefly is cheaper than
// a turn of the event loop.
constexpr timespec kNextRequestWait{0, 100'000};
constexpr uint64_t kScriptTurnNs = 1'000'000;
constexpr uint64_t kReapEveryMs = 5;

// The child gets none of the node's settings. Its allocator must not start a thread, since the seccomp filter
// wouldn't cover that thread.
std::vector<std::string> script_environment() {
  std::vector<std::string> all{"MALLOC_CONF=background_thread:false,narenas:1,dirty_decay_ms:1000"};
  for (const char* name : {"LD_LIBRARY_PATH", "ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS"}) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
    if (const char* value = std::getenv(name)) all.push_back(std::string(name) + '=' + value);
  }
  return all;
}

// Returns an error number, or 0. The process gets no other descriptors.
int spawn_script_child(int socket, int memory, pid_t& pid) {
  std::vector<std::string> variables = script_environment();
  std::vector<char*> environment;
  environment.reserve(variables.size() + 1);
  for (std::string& variable : variables) environment.push_back(variable.data());
  environment.push_back(nullptr);
  std::string name = "patronus-lua";
  std::string argument(kScriptChildArgument);
  const std::array<char*, 3> arguments{name.data(), argument.data(), nullptr};
  // Block the signals that are sent to a whole terminal or service, since the node still needs the child
  // while it stops.
  sigset_t blocked;
  sigemptyset(&blocked);
  for (const int number : {SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGUSR2}) sigaddset(&blocked, number);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &blocked);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  int error = posix_spawn_file_actions_adddup2(&actions, socket, STDIN_FILENO);
  if (error == 0) error = posix_spawn_file_actions_adddup2(&actions, memory, STDOUT_FILENO);
  if (error == 0) error = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO);
  if (error == 0)
    error = posix_spawn(&pid, "/proc/self/exe", &actions, &attributes, arguments.data(), environment.data());
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  return error;
}

// Describes how the process ended, without reaping it.
std::string how_script_child_ended(pid_t pid) {
  siginfo_t info{};
  if (::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0)
    return "exited";
  return (info.si_code == CLD_EXITED ? "exited with code " : "killed by signal ") +
         std::to_string(info.si_status);
}

}  // namespace

ScriptProcesses::ScriptProcesses(uv_loop_t* loop, Listener said, Listener ended)
    : loop_(loop), said_(std::move(said)), ended_(std::move(ended)), timer_(loop, [this] { tidy(); }) {}

ScriptProcesses::~ScriptProcesses() {
  while (!children_.empty()) end(children_.begin()->first);
  for (const pid_t pid : killed_) {
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
}

void ScriptProcesses::tell(uint64_t process, std::string_view message) {
  const auto [at, is_new] = children_.try_emplace(process);
  Child& child = at->second;
  if (is_new) start(process, child);
  if (!child.failure.empty()) return tidy_soon();
  child.is_answered = child.asks = message.starts_with(static_cast<char>(scripts::Answer::kTag));
  child.link->post(message);
  if (!child.is_served) watch(child);
}

void ScriptProcesses::end(uint64_t process) {
  const auto at = children_.find(process);
  if (at == children_.end()) return;
  Child& child = at->second;
  child.poll.reset();
  if (child.socket >= 0) ::close(child.socket);
  if (child.pid > 0) {
    ::kill(child.pid, SIGKILL);
    killed_.push_back(child.pid);
    tidy_soon();
  }
  children_.erase(at);
}

uint64_t ScriptProcesses::memory_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [number, child] : children_) bytes += child.pid > 0 ? anonymous_memory(child.pid) : 0;
  return bytes;
}

void ScriptProcesses::start(uint64_t process, Child& child) {
  std::array<int, 2> ends{};
  int error = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0 ? 0 : errno;
  if (error == 0) {
    child.socket = ends[0];
    const int memory = ::fcntl(child.socket, F_SETFL, O_NONBLOCK) == 0 ? ScriptLink::make_memory() : -1;
    if (memory >= 0) child.link = ScriptLink::open(ScriptLink::End::kNode, child.socket, memory);
    error = child.link ? spawn_script_child(ends[1], memory, child.pid) : errno;
    if (memory >= 0) ::close(memory);
    ::close(ends[1]);
  }
  if (error != 0) {
    child.pid = 0;
    child.failure = std::string("failed to start: ") + std::generic_category().message(error);
    return;
  }
  child.poll = std::make_unique<Handle<uv_poll_t>>();
  uv_poll_init(loop_, child.poll->get(), child.socket);
  child.poll->on([this, process] { on_ready(process); });
}

// If a message is already waiting, also poll for writability, which fires in the loop's next turn.
void ScriptProcesses::watch(Child& child) {
  const int events = child.link->doze() ? UV_READABLE : UV_READABLE | UV_WRITABLE;
  // libuv stops the handle when the socket has an error.
  if (std::exchange(child.polled, events) == events &&
      uv_is_active(reinterpret_cast<uv_handle_t*>(child.poll->get())) != 0)
    return;
  uv_poll_start(child.poll->get(), events,
                [](uv_poll_t* handle, int, int) { Handle<uv_poll_t>::call(handle); });
}

void ScriptProcesses::on_ready(uint64_t process) {
  Child& child = children_.at(process);
  const bool has_gone = !child.link->wake_up();
  const uint64_t until = uv_hrtime() + kScriptTurnNs;
  child.is_served = true;
  do {
    child.link->flush();
    if (std::optional<std::string> message = child.link->take()) {
      child.is_answered = false;
      said_(process, std::move(*message));
    }
    if (!children_.contains(process)) return;
    if (child.link->is_broken()) return lose(process, "sent a malformed message");
  } while (uv_hrtime() < until && await_message(child));
  child.is_served = false;
  // Read the remaining messages of a dead process first: they show which script it was running.
  if (has_gone && !child.link->has_news()) return lose(process, how_script_child_ended(child.pid));
  watch(child);
}

bool ScriptProcesses::await_message(Child& child) {
  ScriptLink& link = *child.link;
  if (child.asks ? link.spin() : link.has_news()) return true;
  if (!child.is_answered) return false;
  pollfd readable{child.socket, POLLIN, 0};
  return !link.doze() || (::ppoll(&readable, 1, &kNextRequestWait, nullptr) > 0 && link.wake_up());
}

void ScriptProcesses::lose(uint64_t process, std::string why) {
  end(process);
  ended_(process, std::move(why));
}

void ScriptProcesses::tidy() {
  std::erase_if(killed_, [](pid_t pid) { return ::waitpid(pid, nullptr, WNOHANG) != 0; });
  const auto has_failed = [](const auto& entry) { return !entry.second.failure.empty(); };
  if (const auto at = std::ranges::find_if(children_, has_failed); at != children_.end())
    lose(at->first, at->second.failure);
  if (!killed_.empty() || std::ranges::any_of(children_, has_failed)) tidy_soon();
}

void ScriptProcesses::tidy_soon() {
  if (!timer_.is_active()) timer_.start(kReapEveryMs);
}

}  // namespace patronus::uv
