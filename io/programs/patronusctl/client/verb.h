// Declares commands and their options, so that only this module includes CLI11, which takes seconds to
// compile.
//
// A Verb is a command, such as `user add`, or a group of commands. An Option binds a flag or a positional
// argument to a variable. An Act is the function that runs a command.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "io/programs/patronusctl/base/parser_fwd.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// A name such as "--name" declares an option, or a flag if `storage` is a bool. A name such as "NAME"
// declares a positional argument, which is required by default. The parser writes the value to `storage`. All
// strings must stay valid until the option is added to a Verb.
class Option {
 public:
  template <typename T>
  Option(std::string_view name, T& storage, std::string_view help = {})
      : name_(name), storage_(&storage), help_(help), is_required_(!name.starts_with('-')) {}

  Option required(bool is = true) const { return with(&Option::is_required_, is); }
  // The help shows the variable's initial value as the default.
  Option with_default() const { return with(&Option::shows_default_, true); }
  // For a list option: commas also separate its items.
  Option with_commas() const { return with(&Option::has_commas_, true); }
  // For a list option: the option's name must be repeated for each item.
  Option repeated() const { return with(&Option::is_repeated_, true); }
  // The help doesn't list the choices of one_of().
  Option unlisted() const { return with(&Option::hides_choices_, true); }
  Option in_any_case() const { return with(&Option::ignores_case_, true); }
  // Accepts only values from `min` to `max`. If `min` has an unsigned type, the help shows the range as
  // unsigned.
  Option range(auto min, int64_t max) const {
    return with(&Option::range_, std::pair(static_cast<int64_t>(min), max))
        .with(&Option::is_unsigned_, std::is_unsigned_v<decltype(min)>);
  }
  Option env(std::string_view variable) const { return with(&Option::variable_, variable); }
  // Sets the heading under which the help lists the option. An empty heading hides the option.
  Option under(std::string_view heading) const { return with(&Option::heading_, heading); }
  Option type_name(std::string_view word) const { return with(&Option::type_name_, word); }
  // Each of these takes a space-separated list.
  Option one_of(std::string_view choices) const { return with(&Option::choices_, choices); }
  Option excludes(std::string_view options) const { return with(&Option::excludes_, options); }
  Option needs(std::string_view options) const { return with(&Option::needs_, options); }

 private:
  friend class Verb;
  Option with(auto member, auto value) const {
    Option changed = *this;
    changed.*member = value;
    return changed;
  }
  void add_to(CLI::App& app) const;

  std::string_view name_;
  std::variant<bool*, std::optional<bool>*, std::string*, std::optional<std::string>*,
               std::vector<std::string>*, int*, uint16_t*, int64_t*, uint64_t*, std::optional<uint64_t>*,
               double*>
      storage_;
  std::string_view help_;
  bool is_required_;
  bool shows_default_ = false;
  bool has_commas_ = false;
  bool is_repeated_ = false;
  bool is_unsigned_ = false;
  bool hides_choices_ = false;
  bool ignores_case_ = false;
  std::optional<std::pair<int64_t, int64_t>> range_;
  std::optional<std::string_view> heading_;
  std::string_view variable_;
  std::string_view type_name_;
  std::string_view choices_;
  std::string_view excludes_;
  std::string_view needs_;
};
using Options = std::initializer_list<Option>;

// The function that runs a command. It returns an exit code, or throws Stop. It receives the cluster, the
// global options (Connection) or both, and then the struct with the command's own parsed arguments.
struct Act {
  // NOLINTNEXTLINE(google-explicit-constructor): a row names its function and nothing else
  Act(int (*act)(Cluster&)) : run([act](Cluster* cluster, const Connection&) { return act(*cluster); }) {}
  template <typename Args>
  Act(int (*act)(Cluster&, const Args&), const Args& args)
      : run([act, &args](Cluster* cluster, const Connection&) { return act(*cluster, args); }) {}
  template <typename Args>
  Act(int (*act)(Cluster&, const Connection&, const Args&), const Args& args)
      : run([act, &args](Cluster* cluster, const Connection& all) { return act(*cluster, all, args); }) {}
  template <typename Args>
  Act(int (*act)(const Connection&, const Args&), const Args& args)
      : run([act, &args](Cluster*, const Connection& all) { return act(all, args); }), needs_cluster(false) {}
  template <typename Args>
  Act(int (*act)(const Args&, Printer), const Args& args)
      : run([act, &args](Cluster*, const Connection& all) { return act(args, all.printer); }),
        needs_cluster(false) {}

  std::function<int(Cluster*, const Connection&)> run;
  bool needs_cluster = true;
};

using Run = std::function<int()>;

// What the parser fills in.
struct CommandLine {
  Connection connection;
  Run run;  // runs the command that the user has typed
  std::vector<std::shared_ptr<void>> places;
};

// Refers to the program, a group of verbs, or a verb.
class Verb {
 public:
  Verb(CLI::App& app, CommandLine& line) : app_(&app), line_(&line) {}

  // Allocates a struct for parsed arguments. It lives as long as the CommandLine.
  template <typename Args>
  [[nodiscard]] Args& keep() const {
    return *static_cast<Args*>(line_->places.emplace_back(std::make_shared<Args>()).get());
  }
  Verb group(std::string_view name, std::string_view about) const;
  // Finds an existing group, such as a group that another file has added.
  [[nodiscard]] Verb group(std::string_view name) const;
  Verb add(std::string_view name, std::string_view about, const Act& act, Options options = {}) const;
  // Adds a command that must work in an outage: it also accepts the cluster secret instead of a login.
  Verb add_diagnostic(std::string_view name, std::string_view about, const Act& act,
                      Options options = {}) const;
  Verb with(Options options) const;
  void hide() const;
  [[nodiscard]] const Connection& connection() const { return line_->connection; }

 private:
  CLI::App* app_;
  CommandLine* line_;
};

}  // namespace patronus::ctl
