#include "io/programs/patronusctl/client/arguments.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "io/base/text.h"
#include "io/base/values/path.h"
#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl {
namespace {

// This byte is appended to an argument that CLI11 would otherwise interpret. No real argument can contain it.
constexpr char kLiteralMark = '\0';

constexpr std::array<std::string_view, 6> kMayBeEmpty{"--tags",   "VALUE",  "COMMAND",
                                                      "--prefix", "--body", "--known-keys"};
constexpr std::array<std::string_view, 3> kTokenOptions{"--token", "--join", "--setup-token"};
constexpr std::array<std::string_view, 17> kPathOptions{
    "FILE",     "KIT",          "--unpack", "DIRECTORY", "--authority", "--ca", "--cluster-secret-file",
    "--config", "--config-dir", "--crl",    "--data",    "--data-dir",  "--db", "--dir",
    "--file",   "--key-file",   "--out"};

// CLI11 splits [a,b] into a list, and gives {}, %% and ++ special meanings.
bool is_parser_syntax(const std::string& word) {
  return (word.starts_with('[') && word.ends_with(']')) || word == "{}" || word == "%%" || word == "++";
}

// CLI11 would take the next argument for the value of "--ttl=".
bool has_empty_value(const std::string& word) {
  return word.starts_with("--") && word.size() > 3 && word.find('=') == word.size() - 1;
}

void add_rules(CLI::Option& option) {
  const std::string name = option.get_name();
  const auto is_in = [&name](const auto& names) { return std::ranges::find(names, name) != names.end(); };
  const bool may_be_empty = is_in(kMayBeEmpty);
  const bool is_trimmed = is_in(kTokenOptions) || option.get_delimiter() != '\0';
  const bool is_path = is_in(kPathOptions);
  const auto apply = [=](std::string& value) -> std::string {
    if (value.ends_with(kLiteralMark)) value.pop_back();
    if (is_trimmed) value = std::string(trimmed(value));
    if (value.empty() && !may_be_empty) return "empty value; specify a value or omit the argument";
    if (!is_path) return "";
    ParsedPath parsed = parse_path(value);
    // A shell has expanded the variables, so a $ that is left belongs to the name.
    if (parsed.error.empty() && parsed.warning.empty()) value = std::move(parsed.path);
    if (!parsed.warning.empty() && value.starts_with('~'))
      print_warning(name + " '" + value + "' " + parsed.warning);
    return "";
  };
  option.transform(CLI::Validator(apply, ""));
}

}  // namespace

void add_value_rules(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    // Otherwise an option that may be repeated takes all words up to the next option. Those would be the
    // arguments of the verb, and "--" with the command after it.
    if (!option->get_positional()) option->allow_extra_args(false);
    if (option->get_items_expected_max() > 0) add_rules(*option);
  }
  for (CLI::App* verb : app.get_subcommands([](CLI::App*) { return true; })) add_value_rules(*verb);
}

std::vector<std::string> for_parser(const std::vector<std::string>& arguments) {
  std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
  for (std::string& word : reversed) {
    if (is_parser_syntax(word) || has_empty_value(word)) word += kLiteralMark;
  }
  return reversed;
}

}  // namespace patronus::ctl
