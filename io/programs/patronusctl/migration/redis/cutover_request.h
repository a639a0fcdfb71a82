// How the user of --follow asks for the cut-over: with Enter at the terminal, or with SIGUSR1.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace patronus::ctl::moving {

class CutoverRequests {
 public:
  enum class Kind : uint8_t { kTerminal, kSignal };

  // From here on, SIGUSR1 doesn't end the process, and is kept until wait() is called.
  CutoverRequests();

  // Returns what the user must do. Discards what was typed so far, so that a stray Enter starts no cut-over.
  [[nodiscard]] std::string prompt() const;
  [[nodiscard]] std::optional<Kind> wait(std::chrono::milliseconds timeout) const;

 private:
  // A process in the background must not read from its terminal.
  [[nodiscard]] bool has_terminal() const;

  bool is_terminal_;
};

}  // namespace patronus::ctl::moving
