#include "io/programs/patronusctl/aliases.h"

#include <CLI/CLI.hpp>
#include <array>
#include <string>
#include <utility>
#include <vector>

namespace patronus::ctl {
namespace {

// An alias and its command. Of the rows for an alias, the first one whose command the group has applies.
constexpr std::array<std::pair<const char*, const char*>, 9> kAliases{{{"ls", "list"},
                                                                       {"create", "add"},
                                                                       {"delete", "remove"},
                                                                       {"delete", "revoke"},
                                                                       {"rm", "remove"},
                                                                       {"rm", "delete"},
                                                                       {"rm", "revoke"},
                                                                       {"remove", "delete"},
                                                                       {"remove", "revoke"}}};

std::vector<CLI::App*> commands_of(CLI::App& group) {
  return group.get_subcommands([](CLI::App*) { return true; });
}

// Finds a command by its name or by an alias. Returns null if there is none.
CLI::App* command_called(CLI::App& group, const std::string& name) {
  const auto found = group.get_subcommands([&](CLI::App* command) { return command->check_name(name); });
  return found.empty() ? nullptr : found.front();
}

}  // namespace

void add_aliases(CLI::App& app) {
  for (const auto& [alias, name] : kAliases) {
    CLI::App* command = command_called(app, name);
    if (command != nullptr && command_called(app, alias) == nullptr) command->alias(alias);
  }
  for (CLI::App* command : commands_of(app)) add_aliases(*command);
}

void remove_aliases(CLI::App& app) {
  app.clear_aliases();
  for (CLI::App* command : commands_of(app)) remove_aliases(*command);
}

}  // namespace patronus::ctl
