#include "io/programs/patronusctl/migration/redis/command_usage.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/state/redis/commands.h"
#include "core/state/redis/text.h"
#include "io/programs/patronusctl/base/counted.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/migration/redis/info_text.h"

namespace patronus::ctl::moving {
namespace {

// A node answers these itself, so the core's tables lack them (io/services/redis/command_table.cpp).
constexpr std::string_view kConnectionCommandNames =
    " auth client command config discard exec hello info monitor multi psubscribe punsubscribe quit readonly "
    "readwrite reset role sentinel slowlog ssubscribe subscribe sunsubscribe unsubscribe unwatch wait "
    "waitaof "
    "watch ";
constexpr std::string_view kMissingSubcommandNames = " client|pause client|unblock client|unpause ";
// Operators, replicas and monitoring tools send these, and so does patronusctl. An application doesn't.
constexpr std::string_view kOperationCommandNames =
    " acl asking bgrewriteaof bgsave cluster commandlog debug failover function|dump function|help "
    "function|list "
    "function|stats host: hpttl lastsave latency lolwut memory module pfdebug pfselftest post psync replconf "
    "replicaof save shutdown slaveof sync ";

bool is_listed_in(std::string_view list, std::string_view name) {
  return list.contains(" " + std::string(name) + " ");
}

// Redis 6 counts without subcommands.
bool is_core_command(const std::string& name) {
  for (const redis::Family& family : redis::families()) {
    for (const redis::CommandInfo& command : family.commands) {
      if (command.name == name || command.name.starts_with(name + "|")) return true;
    }
  }
  return false;
}

// The code of the finding; empty if the command does not prevent a move.
std::string problem_with_command(const std::string& name) {
  const std::string first = name.substr(0, name.find('|'));
  if (is_listed_in(kOperationCommandNames, name) || is_listed_in(kOperationCommandNames, first)) return "";
  if (first == "fcall" || first == "fcall_ro" || first == "function") return "functions";
  if (first.starts_with("geo")) return "geo";
  if (is_core_command(name)) return "";
  return is_listed_in(kConnectionCommandNames, first) && !is_listed_in(kMissingSubcommandNames, name)
             ? ""
             : "commands";
}

}  // namespace

void check_command_usage(std::string_view statistics, CheckReport& report) {
  std::map<std::string, std::vector<std::string>> by_code;
  size_t used = 0;
  std::vector<std::string> lines = info_lines(statistics, "cmdstat_");
  std::ranges::sort(lines);
  for (const std::string& line : lines) {
    const std::string name = ascii_lower(line.substr(0, line.find(":calls=")));
    const int64_t calls = number_after(line, ":calls=");
    if (calls <= 0) continue;
    ++used;
    const std::string code = problem_with_command(name);
    if (!code.empty())
      by_code[code].push_back(name + " (" + counted(static_cast<uint64_t>(calls), "call") + ")");
  }
  const std::map<std::string, std::string> explanations{
      {"functions", "functions, which Patronus does not support (use Lua scripts with EVAL instead)"},
      {"geo", "geo commands, which Patronus does not support"},
      {"commands", "commands that Patronus does not support"}};
  for (const auto& [code, names] : by_code)
    report.problem(code, "the source's clients use " + explanations.at(code) + ": " + shown(names));
  if (by_code.empty()) {
    report.ok("commands", "checked " + counted(used, "command") +
                              " used since the source last restarted; none prevents the migration");
  }
}

}  // namespace patronus::ctl::moving
