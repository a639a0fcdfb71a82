// patronusctl config get, set, unset: the settings that the whole cluster shares.
#include "io/patronusctl/commands.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "core/base/number_text.h"
#include "io/config/size.h"
#include "io/patronusctl/base/exit_codes.h"
#include "io/patronusctl/settings.h"
#include "io/patronusctl/verbs.h"

namespace patronus::ctl {
namespace {

constexpr const char* kConfigPath = "/api/v1/cluster/config";
constexpr const char* kQuotaSetting = "quota_bytes";
// A node that has just started reports its memory within two seconds.
constexpr auto kReportPatience = std::chrono::seconds(4);

struct SettingGiven {
  std::string name;
  std::string value;
};

// The quota that applies, which may be the default.
uint64_t quota_in(const picojson::value& config) {
  const bool is_default = text_of(config, kQuotaSetting) == "-" && config.contains("defaults");
  const std::string text = text_of(is_default ? config.get("defaults") : config, kQuotaSetting);
  return static_cast<uint64_t>(exact_number(text).value_or(0));
}

void print_config(const Cluster& cluster, const HttpReply& reply) {
  if (cluster.format() == Format::kJson) return print_json(reply);
  const picojson::value config = json_of(reply);
  print_rows({{kQuotaSetting, rounded_size(quota_in(config)) +
                                  (text_of(config, kQuotaSetting) == "-" ? " (the default)" : "")}});
}

int get_settings(Cluster& cluster, const SettingGiven& given) {
  const HttpReply reply = cluster.ask(get(kConfigPath));
  if (reply.status != 200) return explain(reply);
  if (given.name.empty() || cluster.format() == Format::kJson) {
    print_config(cluster, reply);
  } else {
    print_line(std::to_string(quota_in(json_of(reply))));
  }
  return kOk;
}

int change_setting(Cluster& cluster, const std::string& name, const std::string& text) {
  const std::optional<picojson::value> value = typed_size(name, text);
  if (!value) return kUsage;
  Question question = get(kConfigPath);
  question.method = "PATCH";
  question.body = picojson::value(picojson::object{{name, *value}}).serialize();
  apply_once(question);
  const auto until = std::chrono::steady_clock::now() + kReportPatience;
  HttpReply reply = cluster.ask(question);
  while (text_of(json_of(reply), "code") == "memory_unknown" && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    reply = cluster.ask(question);
  }
  if (reply.status != 200) return explain(reply);
  print_config(cluster, reply);
  flush_output();
  const auto used =
      static_cast<uint64_t>(exact_number(text_of(json_of(cluster.ask_status()), "state_bytes")).value_or(0));
  if (used > quota_in(json_of(reply)))
    print_warning("the state already takes " + rounded_size(used) + ", so writes that add to it are refused");
  return kOk;
}

}  // namespace

void add_cluster_config_commands(CLI::App& app, const Connection& connection, Run& run) {
  auto given = std::make_shared<SettingGiven>();
  CLI::App* config = app.get_subcommand("config");
  const auto add_name = [&](CLI::App* verb) {
    return verb->add_option("NAME", given->name, "quota_bytes: what all keys, users and tables may take")
        ->check(CLI::IsMember({std::string(kQuotaSetting)}));
  };
  CLI::App* verb =
      config->add_subcommand("get", "The cluster's settings. With a NAME only its value, for scripts.");
  add_name(verb);
  let_do(verb, connection, run, [given](Cluster& cluster) { return get_settings(cluster, *given); });
  verb = config->add_subcommand(
      "set",
      "Changes a setting of the cluster. A higher quota is refused unless every node has enough memory.");
  add_name(verb)->required();
  verb->add_option("VALUE", given->value, "a size from 16MiB to 8GiB")->required();
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return change_setting(cluster, given->name, given->value); });
  verb = config->add_subcommand("unset", "Gives a setting of the cluster its default.");
  add_name(verb)->required();
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return change_setting(cluster, given->name, "none"); });
}

}  // namespace patronus::ctl
