// MULTI, EXEC and DISCARD. The commands between MULTI and EXEC are kept, and then done as one unit: nothing
// else happens between them, and no client sees only some of them. If one is refused when it comes, none is
// done.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "io/services/redis/task.h"

namespace patronus::redis {

class Transaction {
 public:
  // Takes the client's next command. Leaves in it what to do now: the command itself, or what stands for it.
  // For EXEC, the unit has the commands as the client has sent them.
  void take(Task& task);
  [[nodiscard]] bool is_open() const { return is_open_; }
  // The database that its commands have selected so far.
  [[nodiscard]] std::optional<int64_t> database() const { return database_; }
  // How many commands wait for EXEC; -1 outside a transaction.
  [[nodiscard]] int64_t queued() const { return is_open_ ? queued_ : -1; }
  // True if it has a SCAN or KEYS so far.
  [[nodiscard]] bool lists() const { return lists_; }
  // Memory held for commands that wait for EXEC.
  [[nodiscard]] size_t bytes() const { return commands_.size(); }

 private:
  void queue(Task& task);

  bool is_open_ = false;
  bool is_broken_ = false;  // a command was refused
  std::string commands_;    // packed
  int64_t queued_ = 0;
  size_t word_count_ = 0;
  bool needs_node_ = false;
  bool lists_ = false;
  uint8_t flags_ = 0;  // of all of them
  std::optional<int64_t> database_;
};

}  // namespace patronus::redis
