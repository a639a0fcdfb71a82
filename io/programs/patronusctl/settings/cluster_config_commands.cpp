// patronusctl config get, set, unset, history, rollback: the settings that the whole cluster shares.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "core/base/number_text.h"
#include "io/base/text.h"
#include "io/base/values/size.h"
#include "io/contract/limits.h"
#include "io/contract/settings/config.h"
#include "io/contract/settings/live_settings.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/settings.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/consequences.h"
#include "io/programs/patronusctl/settings/secret_commands.h"

namespace patronus::ctl {
namespace {

constexpr const char* kConfigPath = "/api/v1/cluster/config";
constexpr const char* kQuotaName = "quota_bytes";
// A node that has just started reports its memory within two seconds.
constexpr auto kReportPatience = std::chrono::seconds(4);

struct SettingsGiven {
  std::string name;
  std::string value;
  std::vector<std::string> more;  // further names; for `set`, each with its value
  std::optional<uint64_t> version;
  bool dry_run = false;
};

std::set<std::string> shared_names() {
  std::set<std::string> names{kQuotaName, "leader_zone", "redis_scripts", "second_factor_roles"};
  for (const auto& [name, text] : texts_of({})) names.insert(name);
  return names;
}

std::string names_with_commas() {
  std::string text;
  for (const std::string& name : shared_names()) text += (text.empty() ? "" : ", ") + name;
  return text;
}

// nullopt after it has printed an error.
std::optional<std::string> shared_name(const std::string& typed) {
  std::string name = setting_name(typed) == "quota" ? kQuotaName : setting_name(typed);
  if (shared_names().contains(name)) return name;
  const bool is_of_node =
      std::ranges::any_of(settings(), [&](const Setting& one) { return setting_name(one.name) == name; });
  print_error(is_of_node ? setting_variable(name) + " is set on each node, not for the cluster"
                         : "the cluster has no setting '" + typed + "'; it has " + names_with_commas());
  return std::nullopt;
}

bool is_set(const picojson::value& config, const std::string& name) {
  return config.contains(name) && !config.get(name).is<picojson::null>();
}

// The value that applies, which may be the default; empty if there is none.
std::string value_in(const picojson::value& config, const std::string& name) {
  const picojson::value& from =
      is_set(config, name) || !config.contains("defaults") ? config : config.get("defaults");
  return is_set(from, name) ? from.get(name).to_str() : "";
}

uint64_t bytes_in(const std::string& text) { return static_cast<uint64_t>(exact_number(text).value_or(0)); }

std::string for_people(const std::string& name, const std::string& value) {
  if (value.empty()) return "none";
  return name == kQuotaName ? rounded_size(bytes_in(value)) : value;
}

// The nodes that have a value of their own, which differs.
std::string overrides_of(const picojson::value& config, const std::string& name) {
  std::string text;
  for (const picojson::value& one : array_of(config, "overrides")) {
    if (text_of(one, "name") != name || text_of(one, "value") == value_in(config, name)) continue;
    text +=
        (text.empty() ? "" : "; ") + text_of(one, "node") + ": " + for_people(name, text_of(one, "value"));
  }
  return text;
}

void print_settings(const picojson::value& config, const std::set<std::string>& names) {
  Table rows;
  for (const std::string& name : names) {
    const std::string overrides = overrides_of(config, name);
    rows.push_back({name,
                    for_people(name, value_in(config, name)) + (is_set(config, name) ? "" : " (the default)"),
                    overrides.empty() ? "-" : overrides});
  }
  print_table({"SETTING", "VALUE", "NODES WITH ANOTHER VALUE"}, rows);
}

int get_settings(Cluster& cluster, const SettingsGiven& given) {
  const std::optional<std::string> name =
      given.name.empty() ? std::optional(given.name) : shared_name(given.name);
  if (!name) return kUsage;
  const HttpReply reply = cluster.ask(get(kConfigPath));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else if (name->empty()) {
    print_settings(json_of(reply), shared_names());
  } else {
    print_line(value_in(json_of(reply), *name));
  }
  return kOk;
}

// Repeats it while the cluster refuses it for a reason that passes.
HttpReply send_change(Cluster& cluster, const Question& question) {
  const auto until = std::chrono::steady_clock::now() + kReportPatience;
  while (true) {
    Question attempt = question;
    apply_once(attempt);
    HttpReply reply = cluster.ask(attempt);
    const std::string code = text_of(json_of(reply), "code");
    if ((code != "memory_unknown" && code != "changed_meanwhile") || std::chrono::steady_clock::now() > until)
      return reply;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

int print_changed(Cluster& cluster, const HttpReply& reply, const std::set<std::string>& names) {
  if (reply.status != 200) return explain(reply);
  const picojson::value config = json_of(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_settings(config, names);
  }
  flush_output();
  for (const std::string& name : names) {
    if (!overrides_of(config, name).empty())
      print_warning(setting_variable(name) + " is set on some nodes, and wins there; remove it there for " +
                    name + " to apply");
  }
  return kOk;
}

// What these values would delete, or no longer protect. null stands for the default.
Steps losses_by_settings(Cluster& cluster, const picojson::value& before, const picojson::object& values) {
  picojson::value after = before;
  for (const auto& [name, value] : values) after.get<picojson::object>()[name] = value;
  const uint64_t quota = bytes_in(value_in(after, kQuotaName));
  const bool is_lower = quota >= limits::kQuotaBytesMin && quota < bytes_in(value_in(before, kQuotaName));
  Steps steps = is_lower ? losses_by_quota(cluster, quota) : Steps();
  const std::vector<std::string> roles = list_items(ascii_lower(value_in(after, "second_factor_roles")));
  for (const std::string& role : list_items(value_in(before, "second_factor_roles"))) {
    if (std::ranges::count(roles, role) == 0)
      steps.push_back("let users with the role " + role + " do without a second factor");
  }
  return steps;
}

int change_settings(Cluster& cluster, const picojson::object& values) {
  const HttpReply read = cluster.ask(get(kConfigPath));
  if (read.status != 200) return explain(read);
  if (!may_take_steps(cluster, losses_by_settings(cluster, json_of(read), values))) return kUsage;
  Question question = get(kConfigPath);
  question.method = "PATCH";
  question.body = picojson::value(values).serialize();
  std::set<std::string> names;
  for (const auto& [name, value] : values) names.insert(name);
  return print_changed(cluster, send_change(cluster, question), names);
}

int set_settings(Cluster& cluster, const SettingsGiven& given) {
  std::vector<std::string> words{given.name, given.value};
  words.insert(words.end(), given.more.begin(), given.more.end());
  if (words.size() % 2 != 0) {
    print_error("'" + words.back() +
                "' has no value; give pairs of NAME VALUE, and a list as one word with commas");
    return kUsage;
  }
  picojson::object values;
  for (size_t i = 0; i < words.size(); i += 2) {
    const std::optional<std::string> name = shared_name(words[i]);
    if (!name) return kUsage;
    if (words[i + 1].empty() && *name != "trusted_proxies") {
      print_error("the value of " + *name + " is empty; for its default, use patronusctl config unset " +
                  *name);
      return kUsage;
    }
    const std::optional<picojson::value> value =
        *name == kQuotaName ? typed_size(*name, words[i + 1]) : picojson::value(words[i + 1]);
    if (!value) return kUsage;
    values[*name] = *value;
  }
  return change_settings(cluster, values);
}

int unset_settings(Cluster& cluster, const SettingsGiven& given) {
  std::vector<std::string> words = given.more;
  words.push_back(given.name);
  picojson::object values;
  for (const std::string& word : words) {
    const std::optional<std::string> name = shared_name(word);
    if (!name) return kUsage;
    values[*name] = picojson::value();
  }
  return change_settings(cluster, values);
}

std::string edited_value(const picojson::value& edit, const std::string& side) {
  return is_set(edit, side) ? for_people(text_of(edit, "name"), text_of(edit, side)) : "the default";
}

int show_settings_history(Cluster& cluster) {
  const HttpReply reply = cluster.ask(get(std::string(kConfigPath) + "/history"));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  Table rows;
  const picojson::value history = json_of(reply);
  for (const picojson::value& change : array_of(history, "changes")) {
    const std::string version =
        text_of(change, "version") +
        (is_set(change, "rolled_back_to") ? " (as " + text_of(change, "rolled_back_to") + ")" : "");
    for (const picojson::value& edit : array_of(change, "edits")) {
      rows.push_back({version, text_of(change, "time"),
                      text_of(change, is_set(change, "user_name") ? "user_name" : "user"),
                      text_of(edit, "name"), edited_value(edit, "before"), edited_value(edit, "after")});
    }
  }
  if (rows.empty()) {
    print_line("no setting of the cluster has been changed");
  } else {
    print_table({"VERSION", "TIME", "BY", "SETTING", "BEFORE", "AFTER"}, rows);
  }
  return kOk;
}

// Of the settings that were changed later.
picojson::object values_at(Cluster& cluster, uint64_t version) {
  picojson::object values;
  const picojson::value history = json_of(cluster.ask(get(std::string(kConfigPath) + "/history")));
  for (const picojson::value& change : array_of(history, "changes")) {
    if (bytes_in(text_of(change, "version")) <= version) break;
    for (const picojson::value& edit : array_of(change, "edits"))
      values[text_of(edit, "name")] = edit.get("before");
  }
  return values;
}

int roll_back_settings(Cluster& cluster, const SettingsGiven& given) {
  const HttpReply read = cluster.ask(get(kConfigPath));
  if (read.status != 200) return explain(read);
  const picojson::value before = json_of(read);
  const uint64_t present = bytes_in(text_of(before, "version"));
  if (present == 0) {
    print_error("no setting of the cluster has been changed, so there is nothing to undo");
    return kError;
  }
  const std::string version = std::to_string(given.version.value_or(present - 1));
  const picojson::object values = values_at(cluster, bytes_in(version));
  const Steps losses = losses_by_settings(cluster, before, values);
  if (given.dry_run) {
    std::string plan = "give the cluster the settings of version " + version + " instead of those of " +
                       std::to_string(present);
    for (const auto& [name, value] : values)
      plan += "; " + name + " from " + for_people(name, value_in(before, name)) + " to " +
              (value.is<picojson::null>() ? "the default" : for_people(name, value.to_str()));
    for (const std::string& loss : losses) plan += "; " + loss;
    print_plan(cluster, plan);
    return kOk;
  }
  if (!may_take_steps(cluster, losses)) return kUsage;
  Question question = get(std::string(kConfigPath) + "/rollback");
  question.method = "POST";
  question.body = "{\"version\":" + version + "}";
  question.headers.push_back("If-Match: \"" + text_of(before, "mod_revision") + "\"");
  const HttpReply reply = send_change(cluster, question);
  std::set<std::string> names = shared_names();
  std::erase_if(
      names, [&](const std::string& name) { return text_of(before, name) == text_of(json_of(reply), name); });
  if (reply.status != 200 || !names.empty() || cluster.format() == Format::kJson)
    return print_changed(cluster, reply, names);
  print_line("the settings are those of version " + version + " already");
  return kOk;
}

}  // namespace

void add_cluster_config_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<SettingsGiven>();
  CLI::App* config = app.get_subcommand("config");
  const auto add_name = [&](CLI::App* verb) {
    return verb->add_option("NAME", given->name, names_with_commas());
  };
  CLI::App* verb =
      config->add_subcommand("get", "The cluster's settings. With a NAME only its value, for scripts.");
  add_name(verb);
  let_do(verb, connection, run, [given](Cluster& cluster) { return get_settings(cluster, *given); });
  verb = config->add_subcommand(
      "set",
      "Changes settings on all nodes while they run. A value that is set on a node wins "
      "there. A higher quota is refused unless every node has enough memory.");
  add_name(verb)->required();
  verb->add_option("VALUE", given->value, "as for the variable of a node; for quota_bytes, 16MiB to 8GiB")
      ->required();
  verb->add_option("MORE", given->more, "further pairs of NAME and VALUE; all are changed together, or none");
  let_do(verb, connection, run, [given](Cluster& cluster) { return set_settings(cluster, *given); });
  verb = config->add_subcommand("unset", "Gives settings of the cluster their defaults.");
  add_name(verb)->required();
  verb->add_option("MORE", given->more, "further names");
  let_do(verb, connection, run, [given](Cluster& cluster) { return unset_settings(cluster, *given); });
  let_do(config->add_subcommand("history", "The latest changes of the cluster's settings."), connection, run,
         show_settings_history);
  verb = config->add_subcommand("rollback",
                                "Gives the cluster the settings that it had after an earlier change.");
  verb->add_option("VERSION", given->version,
                   "from config history; 0: nothing is set [the one before the last]");
  verb->add_flag("--dry-run", given->dry_run, "says what would be done, and does nothing");
  let_do(verb, connection, run, [given](Cluster& cluster) { return roll_back_settings(cluster, *given); });
  add_secret_commands(app, connection, run);
}

}  // namespace patronus::ctl
