#include "io/programs/patronusctl/completion.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string_view>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/commands.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kBash =
    R"script(# Completion of patronusctl for bash: source <(patronusctl completion bash)
_patronusctl() {
  local word
  COMPREPLY=()
  while IFS=$'\t' read -r word _; do COMPREPLY+=("$word"); done \
    < <("$1" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
# Where the program has nothing to offer, bash offers files.
complete -o default -F _patronusctl patronusctl
)script";

constexpr std::string_view kZsh = R"script(#compdef patronusctl
# Completion of patronusctl for zsh: source <(patronusctl completion zsh)
_patronusctl() {
  local line
  local -a words_offered lines_shown
  for line in "${(@f)$("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    [[ -n $line ]] || continue
    words_offered+=("${line%%$'\t'*}")
    lines_shown+=("${line/$'\t'/  -- }")
  done
  if (( $#words_offered )); then compadd -l -d lines_shown -- "${words_offered[@]}"; else _files; fi
}
# As a file of zsh's own directory of completions it is called; otherwise it says what it is for.
if [[ ${funcstack[1]} == _patronusctl ]]; then _patronusctl "$@"; else compdef _patronusctl patronusctl; fi
)script";

constexpr std::string_view kFish =
    R"script(# Completion of patronusctl for fish: patronusctl completion fish | source
function __patronusctl_candidates
  set -l words (commandline -opc)
  $words[1] __complete $words[2..-1] (commandline -ct) 2>/dev/null
end
# Where the program has nothing to offer, fish offers files.
complete -c patronusctl -n 'count (__patronusctl_candidates) >/dev/null' -f -a '(__patronusctl_candidates)'
)script";

int print_script(const Connection&, const std::string_view& script) {
  print_bytes(script);
  return kOk;
}

// Only the first sentence, since there is space for one line.
std::string first_sentence(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  for (const std::string_view end : {". ", ": "}) text = text.substr(0, text.find(end));
  if (text.ends_with('.')) text.pop_back();
  return text;
}

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }

// A verb also accepts the options of the verbs above it.
const CLI::Option* find_option(const CLI::App* verb, const std::string& name) {
  for (; verb != nullptr; verb = verb->get_parent()) {
    if (const CLI::Option* option = verb->get_option_no_throw(name)) return option;
  }
  return nullptr;
}

const CLI::App* find_verb(const CLI::App& group, const std::string& name) {
  const std::vector<const CLI::App*> found =
      group.get_subcommands([&](const CLI::App* verb) { return verb->get_name() == name; });
  return found.empty() ? nullptr : found.front();
}

std::vector<Candidate> options_of(const CLI::App* verb, const std::string& typed) {
  std::vector<Candidate> offered;
  for (; verb != nullptr; verb = verb->get_parent()) {
    for (const CLI::Option* option : verb->get_options()) {
      if (option->get_group().empty() || option->get_lnames().empty()) continue;
      const std::string name = "--" + option->get_lnames().front();
      const bool is_known =
          std::any_of(offered.begin(), offered.end(), [&](const Candidate& one) { return one.word == name; });
      if (name.starts_with(typed) && !is_known)
        offered.push_back({name, first_sentence(option->get_description())});
    }
  }
  return offered;
}

}  // namespace

std::vector<Candidate> candidates(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* verb = &app;
  bool is_value = false;
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string& word = words[i];
    if (is_value) {
      // bash splits --ca=FILE into three words.
      is_value = word == "=";
    } else if (word.starts_with('-')) {
      const CLI::Option* option = find_option(verb, word);
      is_value = option != nullptr && takes_value(*option);
    } else if (const CLI::App* next = find_verb(*verb, word)) {
      verb = next;
    }
  }
  const std::string typed = words.empty() ? "" : words.back();
  if (is_value) return {};
  if (typed.starts_with('-')) return options_of(verb, typed);
  std::vector<Candidate> offered;
  for (const CLI::App* one : verb->get_subcommands([](const CLI::App*) { return true; })) {
    if (!one->get_group().empty() && one->get_name().starts_with(typed))
      offered.push_back({one->get_name(), first_sentence(one->get_description())});
  }
  return offered;
}

void print_candidates(const CLI::App& app, const std::vector<std::string>& words) {
  for (const Candidate& one : candidates(app, words)) print_line(one.word + "\t" + one.description);
}

void add_completion_command(const Verb& top) {
  const Verb completion =
      top.group("completion", "Print a shell completion script for commands and options.");
  completion.add("bash", "Print the completion script for bash.", {print_script, kBash});
  completion.add("zsh", "Print the completion script for zsh.", {print_script, kZsh});
  completion.add("fish", "Print the completion script for fish.", {print_script, kFish});
}

}  // namespace patronus::ctl
