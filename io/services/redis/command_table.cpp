#include "io/services/redis/command_table.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "core/state/redis/text.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/node_commands.h"

namespace patronus::redis {
namespace {

constexpr auto kInitialOf = [](const NodeCommand& command) -> int { return command.info.name[0]; };
static_assert(std::ranges::is_sorted(kNodeCommands, {}, kInitialOf));

bool is_subcommand(const NodeCommand& command) { return command.handling == Handling::kSubcommand; }

std::span<const NodeCommand> subcommands_of(const NodeCommand& container) {
  const NodeCommand* first = &container + 1;
  return {first, std::find_if_not(first, std::end(kNodeCommands), is_subcommand)};
}

using CatalogEntries = std::vector<const CatalogEntry*>;

// Null for an unknown name. Without names, it returns all commands, but not their subcommands.
CatalogEntries catalog_entries(Words names) {
  constexpr size_t kLongerThanAnyName = 64;
  CatalogEntries entries;
  for (const std::string_view name : names) {
    const auto found = command_catalog().find(ascii_lower(name.substr(0, kLongerThanAnyName)));
    entries.push_back(found != command_catalog().end() ? &found->second : nullptr);
  }
  if (!names.empty()) return entries;
  for (const auto& [name, entry] : command_catalog()) {
    if (!name.contains('|')) entries.push_back(&entry);
  }
  return entries;
}

void reply_infos(const CatalogEntries& entries, ReplyWriter& out) {
  constexpr size_t kFields = 10;
  out.array(entries.size());
  for (const CatalogEntry* entry : entries) {
    if (entry == nullptr) {
      out.null();
      continue;
    }
    const CommandInfo& info = entry->info;
    out.array(kFields);
    out.text(info.name);
    out.number(info.words);
    out.array(entry->subcommands.empty() ? 1 : 0);
    if (entry->subcommands.empty()) {
      out.simple(info.has(kWrites)        ? "write"
                 : info.has(kRunsScripts) ? "noscript"
                 : info.has(kReads)       ? "readonly"
                                          : "fast");
    }
    for (const int value : {info.keys.first, info.keys.last, info.keys.step}) out.number(value);
    for (int i = 0; i < 3; ++i) out.array(0);  // categories, hints, key specifications
    reply_infos(entry->subcommands, out);
  }
}

void reply_docs(CatalogEntries entries, ReplyWriter& out) {
  std::erase(entries, nullptr);
  out.map(entries.size());
  for (const CatalogEntry* entry : entries) {
    out.text(entry->info.name);
    out.map(entry->subcommands.empty() ? 2 : 3);
    out.text("summary");
    out.text(entry->info.summary);
    out.text("group");
    out.text(entry->group);
    if (entry->subcommands.empty()) continue;
    out.text("subcommands");
    reply_docs(entry->subcommands, out);
  }
}

}  // namespace

const NodeCommand* find_node_command(std::string_view name) {
  const int initial = name.empty() ? 0 : name[0] | 0x20;  // in lower case
  for (const NodeCommand& command : std::ranges::equal_range(kNodeCommands, initial, {}, kInitialOf)) {
    if (!is_subcommand(command) && is_word(name, command.info.name)) return &command;
  }
  return nullptr;
}

void answer_subcommand(const Asked& asked) {
  const NodeCommand& container = *find_node_command(asked.words[0]);
  for (const NodeCommand& subcommand : subcommands_of(container)) {
    if (!is_word(asked.words[1], subcommand.info.name.substr(container.info.name.size() + 1))) continue;
    return subcommand.info.takes(asked.words.size())
               ? subcommand.answer(asked)
               : asked.out.error(wrong_word_count(subcommand.info.name));
  }
  asked.out.error(unknown_subcommand(asked.words));
}

// The layout is that of Redis: a heading, and two lines for each subcommand.
void answer_help(const Asked& asked) {
  const NodeCommand& container = *find_node_command(asked.words[0]);
  std::vector<std::string> lines{ascii_upper(container.info.name) +
                                 " <subcommand> [<arg> ...]. Subcommands are:"};
  if (container.info.takes(1))
    lines.insert(lines.end(), {"(no subcommand)", "    " + std::string(container.info.summary) + "."});
  for (const NodeCommand& subcommand : subcommands_of(container)) {
    lines.push_back(ascii_upper(subcommand.info.name.substr(container.info.name.size() + 1)));
    if (!subcommand.syntax.empty()) lines.back().append(" ").append(subcommand.syntax);
    lines.push_back("    " + std::string(subcommand.info.summary));
  }
  asked.out.array(lines.size());
  for (const std::string& line : lines) asked.out.simple(line);
}

void answer_command(const Asked& asked) {
  asked.words.size() == 1 ? reply_infos(catalog_entries({}), asked.out) : answer_subcommand(asked);
}

void count_commands(const Asked& asked) { asked.out.number(std::ssize(catalog_entries({}))); }

// COMMAND INFO and COMMAND DOCS.
void describe_commands(const Asked& asked) {
  const Words names = asked.words.subspan(2);
  if (names.size() > limits::kRedisCommandNamesMax)
    return asked.out.error("ERR at most " + std::to_string(limits::kRedisCommandNamesMax) +
                           " names are allowed");
  const CatalogEntries entries = catalog_entries(names);
  is_word(asked.words[1], "docs") ? reply_docs(entries, asked.out) : reply_infos(entries, asked.out);
}

void list_command_names(const Asked& asked) {
  asked.out.array(command_catalog().size());
  for (const auto& [name, entry] : command_catalog()) asked.out.text(name);
}

}  // namespace patronus::redis
