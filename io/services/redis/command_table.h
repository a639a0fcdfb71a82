// The commands that a node answers by itself, since they concern the connection or the node. node_commands.h
// lists them. Those for keys are in core/state/redis.
#pragma once

#include <algorithm>
#include <cstdint>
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
using CommandHandler = void(const Asked& asked);

// What the server does with a command.
enum class Handling : uint8_t {
  kAnswer,      // calls its handler
  kSubcommand,  // the same, through the command that contains it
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
  constexpr NodeCommand(std::string_view name, int arity, CommandHandler* handler,
                        std::string_view summary = {}, std::string_view help_syntax = {})
      : info{name, nullptr, arity, 0, kNoKeys, summary},
        handling(std::ranges::contains(name, '|') ? Handling::kSubcommand : Handling::kAnswer),
        answer(handler),
        syntax(help_syntax) {}
  constexpr NodeCommand(std::string_view name, int arity, Handling special, std::string_view summary,
                        uint8_t flags = 0, KeyPositions keys = kNoKeys)
      : info{name, nullptr, arity, flags, keys, summary}, handling(special) {}

  CommandInfo info;  // without a function
  Handling handling;
  CommandHandler* answer = nullptr;
  std::string_view syntax;  // a subcommand's arguments, for HELP
};

// Null if there is no such command; it finds no subcommands. `name` may be in upper or lower case.
[[nodiscard]] const NodeCommand* find_node_command(std::string_view name);

// client_list.cpp
CommandHandler kill_clients, list_clients;
// command_table.cpp
CommandHandler answer_command, answer_help, answer_subcommand, count_commands, describe_commands,
    list_command_names;
// node_info.cpp
CommandHandler answer_info, answer_role, answer_wait, answer_waitaof, get_settings, refuse_setting;
// sentinel.cpp
CommandHandler get_master_address, get_run_id, list_masters, list_replicas, list_sentinels, show_master;
// session.cpp
CommandHandler answer_read_mode, describe_own_connection, get_client_id, get_client_name, set_client_library,
    set_client_name, set_client_switch, set_replies;
// slow_log.cpp
CommandHandler count_slow_entries, get_latency_histograms, get_latest_latency, get_slow_entries,
    reset_slow_entries;
// tracking.cpp
CommandHandler describe_tracking, get_redirect, set_caching, set_tracking;

}  // namespace patronus::redis
