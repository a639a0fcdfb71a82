#include "core/state/redis/commands.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/base/number_text.h"
#include "core/base/text.h"
#include "core/state/redis/call.h"
#include "core/state/redis/text.h"

namespace patronus::redis {
namespace {

constexpr size_t kShownBytesMax = 128;  // of the arguments that an error message quotes

// Redis commands that Patronus doesn't support, separated by spaces. A command stays in this list after it is
// implemented, since earlier cluster versions must return the same error.
constexpr std::pair<std::string_view, std::string_view> kLeftOut[] = {
    {"geospatial commands",
     " geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch "
     "geosearchstore "},
    {"HyperLogLog", " pfadd pfcount pfdebug pfmerge pfselftest "},
    {"bitmaps", " bitcount bitfield bitfield_ro bitop bitpos getbit setbit "},
    {"functions; use EVAL", " fcall fcall_ro function "},
    {"consumer groups", " xack xautoclaim xclaim xgroup xpending xreadgroup "},
    {"commands for replication, since it replicates by itself",
     " asking cluster failover migrate psync readonly readwrite replconf replicaof slaveof sync "},
    {"commands for Redis's own operation; use patronusctl",
     " acl bgrewriteaof bgsave debug lastsave latency module monitor save shutdown slowlog swapdb "}};

std::string_view family_left_out(const std::string& name) {
  for (const auto& [what, names] : kLeftOut) {
    if (!name.contains(' ') && names.contains(' ' + name + ' ')) return what;
  }
  return {};
}

const std::vector<const CommandInfo*>& by_name() {
  static const std::vector<const CommandInfo*> kAll = [] {
    std::vector<const CommandInfo*> all;
    for (const Family& family : families()) {
      for (const CommandInfo& command : family.commands) all.push_back(&command);
    }
    std::ranges::sort(all, {}, &CommandInfo::name);
    return all;
  }();
  return kAll;
}

bool has_subcommands(const std::string& name, protocol::Version version) {
  const std::string prefix = name + '|';
  for (auto at = std::ranges::lower_bound(by_name(), prefix, {}, &CommandInfo::name);
       at != by_name().end() && (*at)->name.starts_with(prefix); ++at) {
    if ((*at)->since <= version) return true;
  }
  return false;
}

// A command, with its name split into command and subcommand.
struct NamedCommand {
  std::string_view first;
  std::string_view second;  // empty unless it is a subcommand
  const CommandInfo* info;
};
using CommandBuckets = std::array<std::vector<NamedCommand>, 1'024>;

// A case-insensitive hash.
size_t bucket_of(std::string_view word) {
  size_t hash = 0;
  for (const char c : word.substr(0, kShownBytesMax)) hash = hash * 37 + (static_cast<uint8_t>(c) | 0x20U);
  return hash % std::tuple_size_v<CommandBuckets>;
}

const CommandBuckets& by_first_word() {
  static const CommandBuckets kAll = [] {
    CommandBuckets all;
    for (const CommandInfo* command : by_name()) {
      const std::string_view first = command->name.substr(0, command->name.find('|'));
      const std::string_view second = command->name.substr(std::min(first.size() + 1, command->name.size()));
      all[bucket_of(first)].push_back({first, second, command});
    }
    return all;
  }();
  return kAll;
}

void ping(Call& c) {
  if (c.count() > 2) fail(wrong_word_count("ping"));
  c.count() == 1 ? c.out.simple("PONG") : c.text(c[1]);
}

void select(Call& c) {
  c.context.database = c.database(1);
  c.out.ok();
}

void reply_time(Call& c) {
  c.out.array(2);
  c.out.text(std::to_string(c.context.now.wall_ms / 1'000));
  c.out.text(std::to_string(c.context.now.wall_ms % 1'000 * 1'000));
}

// Scripts get the replies of HELP, so those of a released version can't change.
std::string_view summary_in(const CommandInfo& command, protocol::Version version) {
  const bool lacks_groups = command.name == "xinfo|groups" && version < protocol::kConsumerGroups;
  return lacks_groups ? "Says that there are no consumer groups" : command.summary;
}

// The HELP subcommand, to which errors about unknown subcommands refer.
void list_subcommands(Call& c) {
  const std::string_view prefix = c.name().substr(0, c.name().find('|') + 1);
  std::vector<std::string> lines;
  for (const CommandInfo* command : by_name()) {
    if (command->name.starts_with(prefix) && command->since <= c.context.version)
      lines.push_back(std::string(command->name.substr(prefix.size())) + ": " +
                      std::string(summary_in(*command, c.context.version)));
  }
  c.out.array(lines.size());
  for (const std::string& line : lines) c.out.simple(line);
}

constexpr std::string_view kHelp = "Lists the subcommands";
constexpr CommandInfo kConnectionCommands[] = {
    {"memory|help", list_subcommands, 2, 0, kNoKeys, kHelp, kSince2},
    {"object|help", list_subcommands, 2, 0, kNoKeys, kHelp, kSince2},
    {"pubsub|help", list_subcommands, 2, 0, kNoKeys, kHelp, kSince2},
    {"script|help", list_subcommands, 2, 0, kNoKeys, kHelp, kSince2},
    {"xgroup|help", list_subcommands, 2, 0, kNoKeys, kHelp, protocol::kConsumerGroups},
    {"xinfo|help", list_subcommands, 2, 0, kNoKeys, kHelp, kSince2},
    {"echo", [](Call& c) { c.text(c[1]); }, 2, 0, kNoKeys, "Returns its argument", kSince2},
    {"ping", ping, -1, 0, kNoKeys, "Returns PONG, or its argument", kSince2},
    {"select", select, 2, 0, kNoKeys, "Chooses the database", kSince2},
    {"time", reply_time, 1, 0, kNoKeys, "Returns the cluster's time", kSince2},
    // Inserts the reply to a transaction's command that the client's node has already answered.
    {"@reply", [](Call& c) { c.out.raw(c[1]); }, 2, 0, kNoKeys, "", kSince2},
    // Sets the RESP version of a script's calls, which may differ from the client's.
    {"@protocol", [](Call& c) { c.out.set_protocol(c[1] == "3" ? 3 : 2); }, 2, 0, kNoKeys, "", kSince2},
};

}  // namespace

bool CommandInfo::has_option(std::string_view word, protocol::Version version) const {
  for (std::string_view rest = options; !rest.empty();) {
    const std::string_view option = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(option.size() + 1, rest.size()));
    const size_t mark = option.find('@');
    if (option.substr(0, mark) == word)
      return mark == std::string_view::npos ||
             exact_number(option.substr(mark + 1)).value_or(INT64_MAX) <= version;
  }
  return false;
}

std::span<const CommandInfo> connection_commands() { return kConnectionCommands; }

std::span<const Family> families() {
  static const std::array kFamilies{Family{"generic", key_commands()},
                                    Family{"generic", expiry_commands()},
                                    Family{"generic", scan_commands()},
                                    Family{"generic", sort_commands()},
                                    Family{"string", string_commands()},
                                    Family{"bitmap", bitmap_commands()},
                                    Family{"hyperloglog", hyperloglog_commands()},
                                    Family{"hash", hash_commands()},
                                    Family{"hash", field_expiry_commands()},
                                    Family{"set", set_commands()},
                                    Family{"list", list_commands()},
                                    Family{"sorted-set", sorted_set_commands()},
                                    Family{"sorted-set", sorted_range_commands()},
                                    Family{"sorted-set", sorted_union_commands()},
                                    Family{"stream", stream_commands()},
                                    Family{"stream", group_commands()},
                                    Family{"stream", delivery_commands()},
                                    Family{"pubsub", channel_commands()},
                                    Family{"scripting", script_commands()},
                                    Family{"connection", connection_commands()}};
  return kFamilies;
}

const CommandInfo* find_command(Words args) {
  for (const NamedCommand& command : by_first_word()[bucket_of(args[0])]) {
    if (is_word(args[0], command.first) &&
        (command.second.empty() || (args.size() > 1 && is_word(args[1], command.second))))
      return command.info;
  }
  return nullptr;
}

bool is_left_out(const std::string& name) { return !family_left_out(name).empty(); }

std::string unknown_command(Words args, protocol::Version version) {
  const std::string name = ascii_lower(args[0].substr(0, kShownBytesMax));
  if (has_subcommands(name, version))
    return args.size() == 1 ? wrong_word_count(name) : unknown_subcommand(args);
  const std::string unknown = "ERR unknown command '" + std::string(args[0].substr(0, kShownBytesMax)) + "'";
  if (is_left_out(name)) return unknown + ": Patronus doesn't support " + std::string(family_left_out(name));
  std::string arguments;
  for (size_t i = 1; i < args.size() && arguments.size() < kShownBytesMax; ++i)
    arguments += "'" + std::string(args[i].substr(0, kShownBytesMax - arguments.size())) + "' ";
  return unknown + ", with args beginning with: " + arguments;
}

std::string unknown_subcommand(Words args) {
  return "ERR unknown subcommand '" + std::string(args[1].substr(0, kShownBytesMax)) + "'. Try " +
         ascii_upper(args[0]) + " HELP.";
}

std::string wrong_word_count(std::string_view name) {
  return "ERR wrong number of arguments for '" + std::string(name) + "' command";
}

}  // namespace patronus::redis
