#include "io/programs/agents/routing/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <thread>

#include "io/base/json/utf8.h"
#include "io/base/text.h"
#include "io/storage/file.h"

namespace patronus::ctl::routing {
namespace {

constexpr size_t kProgramOutputBytesMax = size_t{64} << 20U;  // ip lists the largest table in 30 MiB
constexpr int kOutputWaitMs = 20;

// Returns 0 or an error number.
int spawn_in_own_group(pid_t& pid, std::vector<std::string> command, const File& input, const File& output) {
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (std::string& argument : command) arguments.push_back(argument.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files{};
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input.fd(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, output.fd(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output.fd(), STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes{};
  posix_spawnattr_init(&attributes);
  sigset_t signals{};
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  const int error = posix_spawn(&pid, arguments[0], &files, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

// Returns whether there was something to read.
bool read_program_output(const File& pipe, int wait_ms, std::string& output) {
  pollfd readable{pipe.fd(), POLLIN, 0};
  if (::poll(&readable, 1, wait_ms) <= 0) return false;
  std::array<char, 65'536> bytes{};
  const ssize_t count = ::read(pipe.fd(), bytes.data(), bytes.size());
  if (count <= 0) {
    // The pipe is closed, so poll() no longer waits.
    if (wait_ms > 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return false;
  }
  if (output.size() >= kProgramOutputBytesMax) return false;
  output.append(bytes.data(), static_cast<size_t>(count));
  return true;
}

}  // namespace

ProgramResult run_with_input(const std::vector<std::string>& command, std::string_view input,
                             std::chrono::seconds time_limit, const std::atomic<bool>& is_stopping) {
  const std::string& program = command.front();
  // A file in memory, since a program that doesn't read its input would block a pipe.
  File given(::memfd_create("input", MFD_CLOEXEC), "the input of " + program);
  if (!given.is_open()) return {file_error("create", given.path()).message};
  if (const auto error = given.write_at(0, input).failure()) return {error->message};
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {file_error("create a pipe for", program).message};
  const File from_program(ends[0], program);
  File to_parent(ends[1], program);
  pid_t pid = 0;
  errno = spawn_in_own_group(pid, command, given, to_parent);
  if (errno != 0) return {file_error("run", program).message};
  to_parent.close();

  ProgramResult result;
  const auto deadline = std::chrono::steady_clock::now() + time_limit;
  int status = 0;
  for (pid_t ended = 0; ended != pid; ended = ::waitpid(pid, &status, WNOHANG)) {
    if (ended < 0 && errno != EINTR) return {file_error("wait for", program).message};
    if (result.error.empty() && (is_stopping || std::chrono::steady_clock::now() >= deadline)) {
      ::kill(-pid, SIGKILL);
      ::kill(pid, SIGKILL);  // it may have left its group
      result.error = program + " did not end within " + std::to_string(time_limit.count()) + " s";
    }
    read_program_output(from_program, kOutputWaitMs, result.output);
  }
  while (read_program_output(from_program, 0, result.output)) {
  }
  if (!result.error.empty()) return result;
  if (WIFSIGNALED(status)) {
    result.error = program + " was ended by signal " + std::to_string(WTERMSIG(status));
  } else if (WEXITSTATUS(status) != 0) {
    result.error = program + " ended with code " + std::to_string(WEXITSTATUS(status));
  }
  return result;
}

std::string failure_of(const ProgramResult& result) {
  constexpr size_t kLineBytesMax = 400;
  std::string_view line = trimmed(result.output);
  line = line.substr(line.rfind('\n') + 1, kLineBytesMax);
  std::string text = line.empty() ? result.error : result.error + ": ";
  for (size_t at = 0; at < line.size();) {
    const size_t length = json::utf8_sequence(line, at);
    const bool is_text = length > 0 && static_cast<unsigned char>(line[at]) >= ' ' && line[at] != '\x7f';
    text += is_text ? line.substr(at, length) : "?";
    at += is_text ? length : 1;
  }
  return text;
}

}  // namespace patronus::ctl::routing
