// A client's command that was read, and waits for its turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/state/redis/redis_ops.h"
#include "io/services/redis/command_table.h"

namespace patronus::redis {

class WatchSet;

enum class TaskKind : uint8_t {
  kLocal,  // needs no other node
  kRead,
  kWrite,
  kScript,
};

struct Task {
  const CommandInfo* info = nullptr;  // null if there is no such command
  const NodeCommand* own = nullptr;   // null for those of the core
  TaskKind kind = TaskKind::kLocal;
  std::string error = {};               // not empty: the reply, and nothing else happens
  std::string_view reply = {};          // the same, for a short text such as QUEUED
  Words read = {};                      // they point into the reader, until next_task() packs or copies them
  std::vector<std::string> words = {};  // of a command that has no unit
  Unit unit = {};
  // Of a transaction that has watched a missing key, until Server::check_watched().
  std::shared_ptr<WatchSet> watch_set = {};

  std::optional<int64_t> selects = {};          // the database after a transaction
  std::optional<uint64_t> foreign_cursor = {};  // of a SCAN, whose place this node must find first
  size_t bytes = 0;
  size_t word_count = 0;    // of the unit
  size_t sent_bytes = 0;    // of its own words
  Instant began = {};       // when it was read
  bool is_staged = false;   // it gets into the log in pieces (core/state/long_writes)
  bool needs_node = false;  // its transaction has commands that the node must answer or complete
  bool is_tracked = false;  // its client caches what it reads

  [[nodiscard]] static Task failed(const CommandInfo* info, std::string_view error) {
    return {.info = info, .error = std::string(error)};
  }
  void fail(std::string_view why) { *this = failed(info, why); }
  [[nodiscard]] bool is(Handling handling) const { return own != nullptr && own->handling == handling; }
  [[nodiscard]] bool blocks() const { return info->has(kBlocks); }
  // One of the few commands that a subscriber can send in RESP2, where messages look like replies.
  [[nodiscard]] bool suits_subscriber() const {
    return is(Handling::kSubscribe) || is(Handling::kUnsubscribe) || is(Handling::kQuit) ||
           is(Handling::kReset) || info->name == "ping";
  }
  // It looks at many keys.
  [[nodiscard]] bool lists() const { return info->name == "keys" || info->name == "scan"; }
};

// The error for any other command of such a subscriber.
[[nodiscard]] inline std::string not_for_subscribers(const CommandInfo& command) {
  return "ERR Can't execute '" + std::string(command.name) +
         "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";
}

// What a command with these flags is, or a transaction with those of all its commands.
[[nodiscard]] constexpr TaskKind kind_of(uint8_t flags) {
  if ((flags & kRunsScripts) != 0) return TaskKind::kScript;
  return (flags & kWrites) != 0  ? TaskKind::kWrite
         : (flags & kReads) != 0 ? TaskKind::kRead
                                 : TaskKind::kLocal;
}

// The database, if the command is a SELECT that succeeds.
[[nodiscard]] std::optional<int64_t> selected_by(Words words);

// Valid as long as the strings.
[[nodiscard]] inline std::vector<std::string_view> views_of(const std::vector<std::string>& words) {
  return {words.begin(), words.end()};
}

}  // namespace patronus::redis
