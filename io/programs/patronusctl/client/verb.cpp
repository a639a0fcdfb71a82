#include "io/programs/patronusctl/client/verb.h"

#include <CLI/CLI.hpp>
#include <type_traits>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"

namespace patronus::ctl {

void Option::add_to(CLI::App& app) const {
  const auto add = [&]<typename T>(T* storage) {
    const std::string name(name_);
    const std::string help(help_);
    if constexpr (std::is_same_v<T, bool>) {
      return app.add_flag(name, *storage, help);
    } else if constexpr (std::is_same_v<T, std::optional<bool>>) {
      // add_flag() would set the variable to false even if the flag is absent.
      return app.add_option_function<bool>(
                    name, [storage](bool is_on) { *storage = is_on; }, help)
          ->type_size(0)
          ->expected(0)
          ->take_last();
    } else if constexpr (std::is_same_v<T, std::optional<std::string>>) {
      return app.add_option_function<std::string>(
          name, [storage](const std::string& value) { *storage = value; }, help);
    } else {
      return app.add_option(name, *storage, help);
    }
  };
  CLI::Option* option = std::visit(add, storage_)->required(is_required_);
  if (!choices_.empty())
    option->check(ignores_case_ ? CLI::IsMember(list_items(choices_), CLI::ignore_case)
                                : CLI::IsMember(list_items(choices_)));
  if (hides_choices_) option->get_validator(0)->description("");
  if (range_)
    option->check(
        is_unsigned_ ? CLI::Range(static_cast<uint64_t>(range_->first), static_cast<uint64_t>(range_->second))
                     : CLI::Range(range_->first, range_->second));
  if (shows_default_) option->capture_default_str();
  if (has_commas_) option->delimiter(',');
  if (is_repeated_) option->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  if (heading_) option->group(std::string(*heading_));
  if (!variable_.empty()) option->envname(std::string(variable_));
  if (!type_name_.empty()) option->type_name(std::string(type_name_));
}

Verb Verb::with(Options options) const {
  for (const Option& row : options) row.add_to(*app_);
  for (const Option& row : options) {
    CLI::Option* option = app_->get_option(list_items(row.name_).front());
    for (const std::string& other : list_items(row.excludes_)) option->excludes(other);
    for (const std::string& other : list_items(row.needs_)) option->needs(other);
  }
  return *this;
}

Verb Verb::group(std::string_view name, std::string_view about) const {
  return {*app_->add_subcommand(std::string(name), std::string(about))->require_subcommand(1), *line_};
}

Verb Verb::group(std::string_view name) const { return {*app_->get_subcommand(std::string(name)), *line_}; }

void Verb::hide() const { app_->group(""); }

Verb Verb::add(std::string_view name, std::string_view about, const Act& act, Options options) const {
  const Run run = [act, &connection = line_->connection] {
    if (!act.needs_cluster) return act.run(nullptr, connection);
    Cluster cluster(connection);
    or_stop(cluster.usable(), "", kUsage);
    return act.run(&cluster, connection);
  };
  CLI::App* verb = app_->add_subcommand(std::string(name), std::string(about));
  verb->callback([run, line = line_] { line->run = run; });
  return Verb(*verb, *line_).with(options);
}

Verb Verb::add_diagnostic(std::string_view name, std::string_view about, const Act& act,
                          Options options) const {
  auto& file = keep<std::string>();
  Act with_secret = act;
  with_secret.run = [&file, then = act.run](Cluster* cluster, const Connection& connection) {
    try {
      if (!file.empty() || has_cluster_secret()) cluster->use_cluster_secret(read_cluster_secret(file), file);
    } catch (const Stop& stop) {
      if (!file.empty()) throw;
      print_error(stop.message);
    }
    return then(cluster, connection);
  };
  return add(name, about, with_secret, options)
      .with({{"--cluster-secret-file", file,
              "authenticate with this cluster secret file instead of a login [PATRONUS_CLUSTER_SECRET, or "
              "the local node's secret]"}});
}

}  // namespace patronus::ctl
