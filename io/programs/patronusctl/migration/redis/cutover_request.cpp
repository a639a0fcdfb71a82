#include "io/programs/patronusctl/migration/redis/cutover_request.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>

namespace patronus::ctl::moving {
namespace {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): a signal handler has no other state
volatile std::sig_atomic_t is_cutover_signalled = 0;

}  // namespace

CutoverRequests::CutoverRequests() : is_terminal_(isatty(STDIN_FILENO) != 0) {
  struct sigaction action = {};
  action.sa_handler = [](int) { is_cutover_signalled = 1; };
  action.sa_flags = SA_RESTART;
  sigaction(SIGUSR1, &action, nullptr);
}

bool CutoverRequests::has_terminal() const { return is_terminal_ && tcgetpgrp(STDIN_FILENO) == getpgrp(); }

std::string CutoverRequests::prompt() const {
  std::string by_signal = "run kill -USR1 " + std::to_string(getpid());
  if (!has_terminal()) return by_signal;
  tcflush(STDIN_FILENO, TCIFLUSH);
  return "press Enter, or " + by_signal;
}

std::optional<CutoverRequests::Kind> CutoverRequests::wait(std::chrono::milliseconds timeout) const {
  // poll() ignores a negative descriptor, and returns early after a signal.
  pollfd input{has_terminal() ? STDIN_FILENO : -1, POLLIN, 0};
  if (is_cutover_signalled == 0 && poll(&input, 1, static_cast<int>(timeout.count())) > 0) {
    std::array<char, 256> line{};
    if (read(STDIN_FILENO, line.data(), line.size()) > 0) return Kind::kTerminal;
  }
  return is_cutover_signalled != 0 ? std::optional(Kind::kSignal) : std::nullopt;
}

}  // namespace patronus::ctl::moving
