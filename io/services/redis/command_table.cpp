#include "io/services/redis/command_table.h"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/state/redis/text.h"

namespace patronus::redis {
namespace {

constexpr CommandInfo about(std::string_view name, int words, std::string_view summary, uint8_t flags = 0) {
  return {name, nullptr, words, flags, kNoKeys, summary};
}

constexpr uint8_t kListens = kReads | kShared;
constexpr NodeCommand kNodeCommands[] = {
    {about("auth", -2, "Authenticates with the name and secret of an API token"), Handling::kGreet},
    {about("client", -2, "Inspects and manages client connections"), Handling::kAnswer, answer_client},
    {about("command", -1, "Returns information about commands"), Handling::kAnswer,
     [](const Asked& asked) { answer_command(asked.words, asked.out); }},
    {about("config", -2, "Returns settings or enables keyspace notifications"), Handling::kAnswer,
     answer_config},
    {about("discard", 1, "Discards a transaction"), Handling::kDiscard},
    {about("exec", 1, "Executes all commands in a transaction"), Handling::kExec},
    {about("hello", -1, "Selects the protocol version"), Handling::kGreet},
    {about("info", -1, "Returns information about the node and the application"), Handling::kAnswer,
     answer_info},
    {about("monitor", 1, "Streams the application's commands in real time", kListens), Handling::kMonitor},
    {about("multi", 1, "Starts a transaction"), Handling::kMulti},
    {about("psubscribe", -2, "Subscribes to channels that match patterns", kListens), Handling::kSubscribe},
    {about("punsubscribe", -1, "Unsubscribes from patterns"), Handling::kUnsubscribe},
    {about("quit", -1, "Closes the connection"), Handling::kQuit},
    {about("readonly", 1, "Has no effect, since every node serves reads"), Handling::kAnswer,
     answer_read_mode},
    {about("readwrite", 1, "Undoes READONLY"), Handling::kAnswer, answer_read_mode},
    {about("reset", 1, "Resets the connection"), Handling::kReset},
    {about("role", 1, "Reports that this node accepts writes"), Handling::kAnswer, answer_role},
    {about("sentinel", -2, "Reports this node as the master to Sentinel clients"), Handling::kAnswerAll,
     answer_sentinel},
    {about("slowlog", -2, "Lists or clears the application's slow log"), Handling::kAnswer, answer_slowlog},
    {about("ssubscribe", -2, "Subscribes to shard channels", kListens), Handling::kSubscribe},
    {about("subscribe", -2, "Subscribes to channels", kListens), Handling::kSubscribe},
    {about("sunsubscribe", -1, "Unsubscribes from shard channels"), Handling::kUnsubscribe},
    {about("unsubscribe", -1, "Unsubscribes from channels"), Handling::kUnsubscribe},
    {about("unwatch", 1, "Unwatches all watched keys"), Handling::kUnwatch},
    {about("wait", 3, "Returns the number of other nodes that hold every acknowledged write"),
     Handling::kAnswer, answer_wait},
    {about("waitaof", 4, "Returns the number of nodes that have persisted every acknowledged write"),
     Handling::kAnswer, answer_waitaof},
    {{"watch", nullptr, -2, kReads, kAllKeys,
      "Makes the next transaction conditional on keys remaining unchanged"},
     Handling::kWatch},
};
constexpr auto kNameOf = [](const NodeCommand& command) { return command.info.name; };
static_assert(std::ranges::is_sorted(kNodeCommands, {}, kNameOf));

// A command for clients, and its group.
using Listed = std::pair<const CommandInfo*, std::string_view>;

std::vector<Listed> all_commands() {
  std::vector<Listed> all;
  for (const NodeCommand& command : kNodeCommands) all.emplace_back(&command.info, "connection");
  for (const Family& family : families()) {
    for (const CommandInfo& command : family.commands) {
      if (!command.is_internal()) all.emplace_back(&command, family.name);
    }
  }
  std::ranges::sort(all, {}, [](const Listed& one) { return one.first->name; });
  return all;
}

void describe(const Listed& command, ReplyWriter& out) {
  constexpr size_t kFields = 10;
  const CommandInfo& info = *command.first;
  out.array(kFields);
  out.text(info.name);
  out.number(info.words);
  out.array(1);
  out.simple(info.has(kWrites)        ? "write"
             : info.has(kRunsScripts) ? "noscript"
             : info.has(kReads)       ? "readonly"
                                      : "fast");
  for (const int value : {info.keys.first, info.keys.last, info.keys.step}) out.number(value);
  for (int i = 0; i < 4; ++i) out.array(0);  // categories, hints, key specifications, subcommands
}

void document(const Listed& command, ReplyWriter& out) {
  out.text(command.first->name);
  out.map(2);
  out.text("summary");
  out.text(command.first->summary);
  out.text("group");
  out.text(command.second);
}

// The layout is that of Redis: a heading, and two lines for each subcommand.
void reply_help(std::string_view command, std::span<const Subcommand> all, ReplyWriter& out) {
  std::string name = ascii_lower(command);
  for (char& c : name) c = static_cast<char>(c - 'a' + 'A');
  out.array(3 + 2 * all.size());
  out.simple(name + " <subcommand> [<arg> ...]. Subcommands are:");
  for (const Subcommand& subcommand : all) {
    out.simple(subcommand.usage);
    out.simple("    " + std::string(subcommand.summary));
  }
  out.simple("HELP");
  out.simple("    Print this help.");
}

// answer_command() runs these.
constexpr Subcommand kCommandHelp[] = {
    {"", 1, nullptr, "(no subcommand)", "Return details about all commands."},
    {"count", 2, nullptr, "COUNT", "Return the number of commands."},
    {"docs", -2, nullptr, "DOCS [<name> ...]",
     "Return summaries of the given commands, or of all commands by default."},
    {"info", -2, nullptr, "INFO [<name> ...]",
     "Return details about the given commands, or about all commands by default."},
    {"list", 2, nullptr, "LIST", "Return the names of all commands."},
};

}  // namespace

void answer_subcommand(const Asked& asked, std::span<const Subcommand> all) {
  const Words words = asked.words;
  const auto refuse_count = [&] {
    asked.out.error(wrong_word_count(ascii_lower(words[0]) + '|' + ascii_lower(words[1])));
  };
  if (is_word(words[1], "help"))
    return words.size() == 2 ? reply_help(words[0], all, asked.out) : refuse_count();
  const auto found =
      std::ranges::find_if(all, [&](const Subcommand& each) { return is_word(words[1], each.name); });
  if (found == all.end()) return asked.out.error(unknown_subcommand(words));
  about(found->name, found->words, {}).takes(words.size()) ? found->answer(asked) : refuse_count();
}

const NodeCommand* find_node_command(std::string_view name) {
  const std::string wanted = ascii_lower(name.substr(0, 16));
  const auto* at = std::ranges::lower_bound(kNodeCommands, wanted, {}, kNameOf);
  return at != std::end(kNodeCommands) && at->info.name == wanted ? at : nullptr;
}

void answer_command(Words words, ReplyWriter& out) {
  std::vector<Listed> all = all_commands();
  const auto asks = [&](std::string_view what) { return words.size() > 1 && is_word(words[1], what); };
  const Words named = words.subspan(std::min<size_t>(2, words.size()));
  if (words.size() == 1 || (asks("info") && named.empty())) {
    out.array(all.size());
    for (const Listed& command : all) describe(command, out);
  } else if (asks("help") && named.empty()) {
    reply_help(words[0], kCommandHelp, out);
  } else if (asks("count") && named.empty()) {
    out.number(std::ssize(all));
  } else if (asks("list") && named.empty()) {
    out.array(all.size());
    for (const Listed& command : all) out.text(command.first->name);
  } else if (asks("info")) {
    out.array(named.size());
    for (const std::string_view name : named) {
      const auto found =
          std::ranges::find_if(all, [&](const Listed& one) { return is_word(name, one.first->name); });
      found != all.end() ? describe(*found, out) : out.null();
    }
  } else if (asks("docs")) {
    std::erase_if(all, [&](const Listed& one) {
      return !named.empty() &&
             std::ranges::none_of(named, [&](auto name) { return is_word(name, one.first->name); });
    });
    out.map(all.size());
    for (const Listed& command : all) document(command, out);
  } else {
    out.error(unknown_subcommand(words));
  }
}

}  // namespace patronus::redis
