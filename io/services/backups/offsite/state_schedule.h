// Decides when a snapshot of the state is copied to the targets: once an interval if keys have changed, once
// an hour in any case, and when `backup now` needs it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/services/backups/offsite/mailbox.h"

namespace patronus::backup {

struct StateCopy {
  bool is_kept = false;  // keep it long: one an hour, and those of `backup now`
  uint64_t from = 0;     // it must contain this index
  // Hash of the keys that every target has already. With the same keys no copy is made. Empty: copy in any
  // case.
  std::string known;
};

struct StateOutcome {
  enum class Kind : uint8_t {
    kCopied,
    kKnown,   // every target has these keys already, or its archive has them
    kNoState  // the node has written no checkpoint yet
  };
  Kind kind = Kind::kCopied;
  std::string keys;  // hash of the keys; empty if all targets have them in their archives
};

// Enters the results of a copy in the reports of their targets. Returns nullopt if a target has failed.
[[nodiscard]] std::optional<StateOutcome> take_puts(const std::vector<StatePut>& puts,
                                                    std::vector<TargetReport>& targets);

class StateSchedule {
 public:
  explicit StateSchedule(Duration interval) : interval_(interval) {}

  // Forgets what the targets have. Call this when the cluster changes. `kept_ms` is when the last copy to
  // keep long was made; 0 if there is none.
  void restart(int64_t now_ms, int64_t kept_ms = 0);
  // The copy to make now, if any. `wanted` is an index that must be copied at once; 0 if none.
  [[nodiscard]] std::optional<StateCopy> take(int64_t now_ms, uint64_t wanted);
  // Call this when the last copy has ended; `outcome` is empty if a target doesn't have it.
  void ended(int64_t now_ms, const std::optional<StateOutcome>& outcome);
  // As in restart().
  int64_t kept_ms() const { return kept_ms_; }

 private:
  Duration interval_;
  int64_t next_ms_ = 0;
  int64_t kept_ms_ = 0;
  int64_t begun_ms_ = 0;
  StateCopy copy_;          // the last copy
  std::string known_;       // hash of the keys of the last copy
  std::string known_kept_;  // the same for the last copy to keep long
};

}  // namespace patronus::backup
