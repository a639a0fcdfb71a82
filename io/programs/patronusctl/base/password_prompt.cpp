#include "io/programs/patronusctl/base/password_prompt.h"

#include <fcntl.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <optional>

#include "io/programs/patronusctl/base/environment.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

// As in the terminal itself. It is more than any password or secret, so none is cut to a valid one.
constexpr size_t kLineBytesMax = 4'096;
constexpr std::array kSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};
volatile std::sig_atomic_t caught_signal = 0;
void note_signal(int number) { caught_signal = number; }

// Catches signals that would end or stop the process, so that the terminal can be restored first. They are
// blocked except inside wait(), so none is missed.
class HeldSignals {
 public:
  HeldSignals() {
    caught_signal = 0;
    sigset_t held;
    sigemptyset(&held);
    struct sigaction noting{};
    noting.sa_handler = note_signal;
    for (size_t i = 0; i < kSignals.size(); ++i) {
      sigaddset(&held, kSignals[i]);
      sigaction(kSignals[i], &noting, &before_[i]);
      // Keep ignored signals ignored, for example under nohup.
      if (before_[i].sa_handler == SIG_IGN) sigaction(kSignals[i], &before_[i], nullptr);
    }
    sigprocmask(SIG_BLOCK, &held, &mask_);
  }
  ~HeldSignals() {
    for (size_t i = 0; i < kSignals.size(); ++i) sigaction(kSignals[i], &before_[i], nullptr);
    sigprocmask(SIG_SETMASK, &mask_, nullptr);
  }
  HeldSignals(const HeldSignals&) = delete;
  HeldSignals& operator=(const HeldSignals&) = delete;

  // True if there is input; false after a signal.
  bool wait(int fd) const {
    pollfd readable{fd, POLLIN, 0};
    return ppoll(&readable, 1, nullptr, &mask_) > 0 && caught_signal == 0;
  }

 private:
  std::array<struct sigaction, kSignals.size()> before_{};
  sigset_t mask_{};
};

// The process's terminal, even if standard input is redirected. Echo is off while this object exists.
class QuietTerminal {
 public:
  QuietTerminal() : fd_(open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)) {
    if (fd_ < 0 || tcgetattr(fd_, &before_) != 0) return;
    termios quiet = before_;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    is_quiet_ = tcsetattr(fd_, TCSAFLUSH, &quiet) == 0;
  }
  ~QuietTerminal() {
    if (is_quiet_) (void)tcsetattr(fd_, TCSAFLUSH, &before_);
    if (fd_ >= 0) close(fd_);
  }
  QuietTerminal(const QuietTerminal&) = delete;
  QuietTerminal& operator=(const QuietTerminal&) = delete;

  bool is_quiet() const { return is_quiet_; }
  void say(const std::string& text) const {
    if (write(fd_, text.data(), text.size()) < 0) return;  // only a prompt, so an error doesn't matter
  }
  std::string line() const {
    std::string text;
    char c = 0;
    while (text.size() <= kLineBytesMax && signals_.wait(fd_) && read(fd_, &c, 1) == 1 && c != '\n')
      text += c;
    return text;
  }

 private:
  HeldSignals signals_;  // declared first: signals are unblocked only after the terminal is restored
  int fd_;
  termios before_{};
  bool is_quiet_ = false;
};

// Nullopt if there is no terminal.
std::optional<std::string> ask_once(const std::string& prompt) {
  const QuietTerminal terminal;
  if (!terminal.is_quiet()) return std::nullopt;
  terminal.say(prompt + ": ");
  std::string password = terminal.line();
  terminal.say("\n");
  return password;
}

}  // namespace

std::optional<std::string> read_at_terminal(const std::string& prompt) {
  while (true) {
    std::optional<std::string> text = ask_once(prompt);
    const int number = caught_signal;
    if (!text || number == 0) return text;
    // Deliver the signal now. The process ends, or stops and asks again when it continues.
    (void)std::raise(number);
  }
}

std::string read_password(const std::string& prompt) {
  if (std::string given = variable_or_empty("PATRONUS_PASSWORD"); !given.empty()) return given;
  std::optional<std::string> password = read_at_terminal(prompt);
  if (!password) throw Stop{kUsage, "cannot prompt for a password without a terminal; set PATRONUS_PASSWORD"};
  if (password->empty()) throw Stop{kUsage, "no password was entered"};
  return std::move(*password);
}

std::string read_new_password(const std::string& prompt) {
  std::string first = read_password(prompt);
  if (!variable_or_empty("PATRONUS_PASSWORD").empty()) return first;
  if (first != read_password("confirm password"))
    throw Stop{kUsage, "the passwords do not match; nothing was changed"};
  return first;
}

}  // namespace patronus::ctl
