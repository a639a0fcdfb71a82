#include "io/programs/patronusctl/usage.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <numeric>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "io/base/text.h"

namespace patronus::ctl {
namespace {

constexpr size_t kColumns = 80;
constexpr size_t kTypingErrorsMax = 2;
constexpr size_t kExclusionsShown = 5;

// A verb that no task names is listed with the last.
constexpr std::pair<std::string_view, std::string_view> kTasks[] = {
    {"Check the cluster", "status doctor history event bench"},
    {"Set up the cluster", "setup init-admin balancer tls kubernetes render"},
    {"Operate the cluster", "node leader config upgrade secret key notify"},
    {"Log in", "login logout session"},
    {"Manage access", "user group token personal-token sso audit"},
    {"Add applications", "app"},
    {"Work with keys", "state namespace lock"},
    {"Back up and migrate", "backup snapshot redis etcd export"},
    {"Run the SD-WAN", "site policy path alarm probe-responder"},
    {"Other", ""}};
constexpr size_t kTaskColumns = 20;

std::string wrapped(const std::string& text, size_t width) {
  std::string out;
  size_t column = 0;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find_first_of(" \n", at), text.size());
    const size_t word = end - at;
    if (column > 0 && column + 1 + word > width) {
      out += '\n';
      column = 0;
    } else if (at > 0 && text[at - 1] == ' ') {
      out += ' ';
      ++column;
    }
    out.append(text, at, word);
    column += word;
    if (end < text.size() && text[end] == '\n') {
      out += '\n';
      column = 0;
    }
    at = end + 1;
  }
  return out;
}

std::vector<const CLI::App*> verbs_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

// The number of different letters (Levenshtein distance).
size_t distance(const std::string& a, const std::string& b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = std::exchange(row[0], i);
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t changed = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, changed});
    }
  }
  return row.back();
}

// Suggests the most similar name, or all of them.
std::string suggestion(const std::vector<std::string>& names, const std::string& typed) {
  std::string nearest;
  size_t errors = kTypingErrorsMax + 1;
  for (const std::string& name : names) {
    const size_t off = distance(typed, name);
    if (off < errors && off < name.size()) {
      errors = off;
      nearest = name;
    }
  }
  return nearest.empty() ? "expected one of " + join(names) : "did you mean " + nearest + "?";
}

std::string suggestion(const CLI::App& group, const std::string& typed) {
  std::vector<std::string> names;
  for (const CLI::App* verb : verbs_of(group)) names.push_back(verb->get_name());
  return suggestion(names, typed);
}

// CLI11 says "ROLE: viewr not in {viewer,operator,admin}".
std::string explained(const std::string& fault) {
  constexpr std::string_view kBetween = " not in {";
  const size_t colon = fault.find(": ");
  const size_t end = fault.find(kBetween);
  if (colon == std::string::npos || end == std::string::npos || end < colon || !fault.ends_with('}'))
    return fault;
  const std::string typed = fault.substr(colon + 2, end - colon - 2);
  std::vector<std::string> names(1);
  for (const char c : fault.substr(end + kBetween.size(), fault.size() - end - kBetween.size() - 1)) {
    if (c == ',')
      names.emplace_back();
    else
      names.back() += c;
  }
  return "invalid " + fault.substr(0, colon) + " '" + typed + "': " + suggestion(names, typed);
}

}  // namespace

std::string overview(const CLI::App& app) {
  std::vector<std::string> left;
  for (const CLI::App* verb : verbs_of(app)) left.push_back(verb->get_name());
  std::string text = app.get_description() + "\nUsage: patronusctl [OPTIONS] COMMAND\n\n";
  for (const auto& [task, names] : kTasks) {
    text.append("  ").append(task).append(kTaskColumns - task.size(), ' ');
    for (const std::string& name : names.empty() ? left : list_items(names)) {
      if (std::erase(left, name) > 0) text += "  " + name;
    }
    text += '\n';
  }
  std::string options = "Options:";
  for (const CLI::Option* option : app.get_options()) options += " " + option->get_name(false, true);
  return text + "\n" + wrapped(options, kColumns) +
         "\n\nUse patronusctl COMMAND --help for one command, or --help-all for an overview.\n"
         "Default values are shown in [brackets]. Aliases: create, delete, ls, rm.\n";
}

void fit_help(CLI::App& app) {
  const size_t width = kColumns - app.get_formatter()->get_column_width();
  for (CLI::Option* option : app.get_options()) {
    option->description(wrapped(option->get_description(), width));
    // CLI11 doesn't wrap this list. Each of those options names the exclusion too.
    if (option->get_excludes().size() > kExclusionsShown) option->option_text(" ");
  }
  for (CLI::App* verb : app.get_subcommands([](CLI::App*) { return true; })) {
    // A list of commands has only the first paragraph of each, since examples don't fit into its column.
    const std::string& text = verb->get_description();
    const bool is_asked_about = verb->parsed() && verb->get_subcommands().empty();
    verb->description(is_asked_about ? wrapped(text, kColumns)
                                     : wrapped(text.substr(0, text.find("\n\n")), width));
    fit_help(*verb);
  }
}

std::string usage_fault(const CLI::App& app, const CLI::ParseError& error) {
  const CLI::App* at = &app;
  std::string typed = "patronusctl";
  while (!at->get_subcommands().empty()) {
    at = at->get_subcommands().front();
    typed += " " + at->get_name();
  }
  const std::string help = "; see " + typed + " --help";
  if (verbs_of(*at).empty()) return explained(error.what()) + help;
  const std::vector<std::string> rest = app.remaining(true);
  const auto word =
      std::find_if(rest.begin(), rest.end(), [](const std::string& one) { return !one.starts_with('-'); });
  if (word == rest.end() && !rest.empty()) return error.what() + help;
  if (word == rest.end()) return typed + " requires a command: " + suggestion(*at, "") + help;
  return "unknown command '" + *word + "' for " + typed + ": " + suggestion(*at, *word) + help;
}

}  // namespace patronus::ctl
