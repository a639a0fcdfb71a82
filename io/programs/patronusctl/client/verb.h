// Declares verbs and their options as rows. It keeps CLI11, which takes seconds to compile, out of their
// files.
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

// "--name" is an option, and a flag if its place is a bool. "NAME" is an argument, and is required. The texts
// must last until the row is added.
class Option {
 public:
  template <typename T>
  Option(std::string_view name, T& storage, std::string_view help = {})
      : name_(name), place_(&storage), help_(help), is_required_(!name.starts_with('-')) {}

  Option required(bool is = true) const { return with(&Option::is_required_, is); }
  // The help shows the value that its place has.
  Option with_default() const { return with(&Option::shows_default_, true); }
  // Of a list: commas separate its items too.
  Option with_commas() const { return with(&Option::has_commas_, true); }
  // Of a list: each item needs the option's name again.
  Option repeated() const { return with(&Option::is_repeated_, true); }
  // The help doesn't show its choices.
  Option unlisted() const { return with(&Option::hides_choices_, true); }
  Option in_any_case() const { return with(&Option::ignores_case_, true); }
  // The help says whether the type of `min` is unsigned.
  Option range(auto min, int64_t max) const {
    return with(&Option::range_, std::pair(static_cast<int64_t>(min), max))
        .with(&Option::is_unsigned_, std::is_unsigned_v<decltype(min)>);
  }
  Option env(std::string_view variable) const { return with(&Option::variable_, variable); }
  // The heading under which the help shows it. An empty one hides it.
  Option under(std::string_view heading) const { return with(&Option::heading_, heading); }
  Option type_name(std::string_view word) const { return with(&Option::type_name_, word); }
  // These take words that spaces separate.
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
      place_;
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

// What a verb does: it returns an exit code, or throws Stop. It gets the cluster, the options of all verbs,
// or both; and then the places of its own options.
struct Act {
  // NOLINTNEXTLINE(google-explicit-constructor): a row names its function and nothing else
  Act(int (*act)(Cluster&)) : run([act](Cluster* cluster, const Connection&) { return act(*cluster); }) {}
  template <typename Given>
  Act(int (*act)(Cluster&, const Given&), const Given& args)
      : run([act, &args](Cluster* cluster, const Connection&) { return act(*cluster, args); }) {}
  template <typename Given>
  Act(int (*act)(Cluster&, const Connection&, const Given&), const Given& args)
      : run([act, &args](Cluster* cluster, const Connection& all) { return act(*cluster, all, args); }) {}
  template <typename Given>
  Act(int (*act)(const Connection&, const Given&), const Given& args)
      : run([act, &args](Cluster*, const Connection& all) { return act(all, args); }), needs_cluster(false) {}
  template <typename Given>
  Act(int (*act)(const Given&, Printer), const Given& args)
      : run([act, &args](Cluster*, const Connection& all) { return act(args, all.printer); }),
        needs_cluster(false) {}

  std::function<int(Cluster*, const Connection&)> run;
  bool needs_cluster = true;
};

using Run = std::function<int()>;

// What the parser fills in.
struct CommandLine {
  Connection connection;
  Run run;  // the verb that was typed
  std::vector<std::shared_ptr<void>> places;
};

// Refers to the program, a group of verbs, or a verb.
class Verb {
 public:
  Verb(CLI::App& app, CommandLine& line) : app_(&app), line_(&line) {}

  // Places for options, which last as long as the program.
  template <typename Given>
  [[nodiscard]] Given& keep() const {
    return *static_cast<Given*>(line_->places.emplace_back(std::make_shared<Given>()).get());
  }
  Verb group(std::string_view name, std::string_view about) const;
  // A group that another file has added.
  [[nodiscard]] Verb group(std::string_view name) const;
  Verb add(std::string_view name, std::string_view about, const Act& act, Options options = {}) const;
  // For a verb that must work in an outage: it also takes the cluster secret instead of a login.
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
