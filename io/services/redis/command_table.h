// The commands that a node answers by itself, since they concern the connection or the node. Those for keys
// are in core/state/redis.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "core/state/redis/commands.h"
#include "core/state/redis/reply_writer.h"

namespace patronus::redis {

struct Session;
struct ServerView;

struct Asked {
  Words words;
  Session& session;
  const ServerView& server;
  ReplyWriter& out;
};

// What the server does with a command.
enum class Handling : uint8_t {
  kAnswer,     // calls its function
  kAnswerAll,  // the same, also without a login
  kGreet,
  kQuit,
  kReset,
  kMulti,
  kExec,
  kDiscard,
  kWatch,
  kUnwatch,
  kSubscribe,
  kUnsubscribe,
  kMonitor,
};

struct NodeCommand {
  CommandInfo info;  // without a function
  Handling handling = Handling::kAnswer;
  void (*answer)(const Asked& asked) = nullptr;
};

// A subcommand, such as CLIENT ID.
struct Subcommand {
  std::string_view name;  // in lower case
  int words;              // as CommandInfo::words
  void (*answer)(const Asked& asked);
  std::string_view usage;  // these two are for HELP
  std::string_view summary;
};
// Runs the subcommand that the second word names. HELP lists all of them.
void answer_subcommand(const Asked& asked, std::span<const Subcommand> all);

// Null if there is no such command. `name` may be in upper or lower case.
[[nodiscard]] const NodeCommand* find_node_command(std::string_view name);

// session.cpp
void answer_client(const Asked& asked);
void answer_read_mode(const Asked& asked);
// slow_log.cpp
void answer_slowlog(const Asked& asked);
// node_info.cpp
void answer_info(const Asked& asked);
void answer_config(const Asked& asked);
void answer_role(const Asked& asked);
void answer_wait(const Asked& asked);
void answer_waitaof(const Asked& asked);
// sentinel.cpp
void answer_sentinel(const Asked& asked);
// command_table.cpp
void answer_command(Words words, ReplyWriter& out);

}  // namespace patronus::redis
