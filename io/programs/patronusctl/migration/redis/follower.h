// --follow: copies while the source's clients work, and keeps the copy current until the cut-over.
//
// Each side has a feed of changed keys. A key that the source changes is marked as outdated, and is copied
// and compared again. So the cut-over has to handle only the keys that are still outdated, and the parts of
// streams that change without a notification. A key that changes at the destination ends the command, unless
// the copy has written it or it has expired.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "io/programs/patronusctl/migration/redis/copier.h"

namespace patronus::ctl::moving {

// How the user of --follow asks for the cut-over: with Enter at the terminal, or with SIGUSR1.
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

struct FollowTimes {
  int64_t copy_ms = 0;  // until the copy was ready for the cutover
  int64_t cutover_ms = 0;
};

// Returns after the cut-over. Throws Stop if it can't go on safely, and has then deleted nothing more.
[[nodiscard]] FollowTimes follow(Copier& copier, const CutoverRequests& requests);

}  // namespace patronus::ctl::moving
