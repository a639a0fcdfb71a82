// The commands that run on keys. Each family lists its own in a table at the end of its file.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/protocol.h"
#include "core/state/redis/redis_ops.h"

namespace patronus::redis {

class Call;

// Flags of a command. A command without flags doesn't use the state.
inline constexpr uint8_t kReads = 1;
inline constexpr uint8_t kWrites = 2;
inline constexpr uint8_t kAdds = 4 | kWrites;  // may add data, so it can't use the quota's reserve
inline constexpr uint8_t kBlocks = 8;
inline constexpr uint8_t kShared = 16;       // concerns all databases; needs permission for database 0
inline constexpr uint8_t kRunsScripts = 32;  // in the leader's process for scripts
inline constexpr uint8_t kNotInScripts = 64;
inline constexpr uint8_t kReadsShared = kReads | kShared;

// Positions of keys among the arguments, as COMMAND reports them.
struct KeyPositions {
  int first = 0;  // 0: the command has no keys, or none at fixed positions
  int last = 0;   // if negative, counted from the end
  int step = 0;
};
inline constexpr KeyPositions kNoKeys{};
inline constexpr KeyPositions kOneKey{1, 1, 1};
inline constexpr KeyPositions kTwoKeys{1, 2, 1};
inline constexpr KeyPositions kAllKeys{1, -1, 1};
inline constexpr KeyPositions kSubcommandKey{2, 2, 1};
inline constexpr KeyPositions kKeysThenTimeout{1, -2, 1};

inline constexpr protocol::Version kSince2 = protocol::kCollections;

struct CommandInfo {
  // In lower case; a subcommand follows after '|'. Those that begin with '@' are not for clients.
  std::string_view name;
  void (*run)(Call& call);
  int words;  // the arity, including the name; -n means at least n
  uint8_t flags;
  KeyPositions keys;
  std::string_view summary;
  // The cluster version that introduced the command. Earlier clusters treat it as unknown. 0 for the commands
  // that a node answers by itself, which are never in the log.
  protocol::Version since = 0;
  // The command's options, separated by spaces. An option that was added later has its cluster version as a
  // suffix, as in "nx xx gt@3".
  std::string_view options = {};

  [[nodiscard]] bool has(uint8_t flag) const { return (flags & flag) == flag; }
  [[nodiscard]] bool has_option(std::string_view word, protocol::Version version) const;
  [[nodiscard]] bool is_internal() const { return name.starts_with('@'); }
  [[nodiscard]] bool takes(size_t count) const {
    return words >= 0 ? std::cmp_equal(count, words) : std::cmp_greater_equal(count, -words);
  }
};

struct Family {
  std::string_view name;
  std::span<const CommandInfo> commands;
};
[[nodiscard]] std::span<const Family> families();

// Null if there is no such command. The lookup ignores case.
[[nodiscard]] const CommandInfo* find_command(Words args);
// The error for an unknown command. It says if Redis has the command and Patronus doesn't support it.
[[nodiscard]] std::string unknown_command(Words args, protocol::Version version = protocol::kNewest);
// True for a command of Redis, in lower case, for which that error has an explanation.
[[nodiscard]] bool is_left_out(const std::string& name);
[[nodiscard]] std::string unknown_subcommand(Words args);
[[nodiscard]] std::string wrong_word_count(std::string_view name);

inline constexpr std::string_view kSyntaxError = "ERR syntax error";
inline constexpr std::string_view kNoInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";
inline constexpr std::string_view kNoRightToKey = "NOPERM No permissions to access a key";

std::span<const CommandInfo> key_commands();
std::span<const CommandInfo> expiry_commands();
std::span<const CommandInfo> scan_commands();
std::span<const CommandInfo> sort_commands();
std::span<const CommandInfo> string_commands();
std::span<const CommandInfo> bitmap_commands();
std::span<const CommandInfo> hyperloglog_commands();
std::span<const CommandInfo> hash_commands();
std::span<const CommandInfo> field_expiry_commands();
std::span<const CommandInfo> set_commands();
std::span<const CommandInfo> list_commands();
std::span<const CommandInfo> sorted_set_commands();
std::span<const CommandInfo> sorted_range_commands();
std::span<const CommandInfo> sorted_union_commands();
std::span<const CommandInfo> stream_commands();
std::span<const CommandInfo> group_commands();
std::span<const CommandInfo> delivery_commands();
std::span<const CommandInfo> channel_commands();
std::span<const CommandInfo> script_commands();
std::span<const CommandInfo> connection_commands();

}  // namespace patronus::redis
