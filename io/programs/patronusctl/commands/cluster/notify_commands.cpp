// patronusctl notify: where the cluster sends notifications of its events.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/notifications.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

struct NotifyOptions {
  contract::DesiredNotifyTarget target;
  std::string url_file;
  std::string secret_file;
  std::string authority_file;
  std::string duration;
  std::string node;
  bool tests = false;
  bool dry_run = false;
};

std::string notify_kind_name(contract::NotifyKind kind) {
  const std::vector<std::string> names = list_items(contract::kNotifyKind.choices);
  const size_t position = static_cast<size_t>(kind) - contract::kNotifyKind.first_choice;
  return position < names.size() ? names[position] : "unknown";
}

// Reads a file, and removes the trailing newlines that an editor or echo adds.
std::string notify_file_text(const std::string& path) {
  std::string text =
      plain_text(or_stop(read_input(path, 2 * contract::kNotifyAuthorityBytesMax), "", kUsage));
  while (text.ends_with('\n')) text.pop_back();
  if (text.empty()) throw Stop{kUsage, (path == "-" ? "standard input" : path) + " is empty"};
  return text;
}

contract::DesiredNotifyTarget desired_notify_target(const NotifyOptions& options) {
  contract::DesiredNotifyTarget target = options.target;
  target.kind = ascii_lower(target.kind);
  if (target.url.empty() == options.url_file.empty())
    throw Stop{kUsage, "specify a name and either a URL or --url-file: patronusctl notify add NAME URL"};
  const std::string url_file = target.url == "-" ? "-" : options.url_file;
  if (url_file == "-" && options.secret_file == "-")
    throw Stop{kUsage, "the URL and the secret cannot both be read from standard input"};
  if (!url_file.empty()) target.url = notify_file_text(url_file);
  if (!options.authority_file.empty()) target.authority = notify_file_text(options.authority_file);
  if (!options.secret_file.empty()) {
    target.secret = notify_file_text(options.secret_file);
  } else if (!target.user.empty()) {
    target.secret = read_at_terminal("password for " + target.user).value_or("");
  }
  return target;
}

// Sends a test notification. Prints the result as text, and appends it to `results` for JSON output. Returns
// whether it was delivered.
bool send_notify_test(Cluster& cluster, const std::string& name, const std::string& node,
                      picojson::array& results) {
  const auto test = call(cluster, to(contract::kTestNotifyTarget, name).query("node", node));
  results.push_back(json_of(test));
  results.back().get<picojson::object>()["name"] = picojson::value(name);
  if (!test->delivered) {
    flush_output();
    print_error("node " + test->node + " could not deliver a test notification to " + name + ": " +
                test->error);
  } else {
    cluster.printer().for_people("node " + test->node + " delivered a test notification to " + name);
  }
  return test->delivered;
}

int notify_add(Cluster& cluster, const NotifyOptions& options) {
  const auto added = call(cluster, to(contract::kAddNotifyTarget).with(desired_notify_target(options)));
  Rows rows{{"target", added->name}, {"kind", notify_kind_name(added->kind)}, {"host", added->host}};
  if (!added->to.empty()) rows.emplace_back("to", shown(added->to));
  if (!added->secret.empty())
    rows.emplace_back("secret", added->secret + " (used to sign requests; shown only once)");
  if (!options.tests) rows.emplace_back("to test it", "patronusctl notify test " + added->name);
  tell_rows(cluster, added, rows);
  picojson::array results;
  return !options.tests || send_notify_test(cluster, added->name, "", results) ? kOk : kError;
}

std::string notify_target_state(const contract::NotifyTarget& target) {
  if (target.needs_confirmation) return "needs confirmation";
  if (!target.error.empty()) return "failing: " + target.error;
  return target.delivered_at.unix_ms == 0 ? "not tested" : "ok";
}

int notify_list(Cluster& cluster) {
  const auto all = call(cluster, to(contract::kGetNotifications));
  if (cluster.printer().is_json() || all->targets.empty())
    return tell(cluster, all,
                "no notification targets are configured; add one with patronusctl notify add NAME URL");
  Table rows;
  for (const contract::NotifyTarget& target : all->targets)
    rows.push_back({target.name, notify_kind_name(target.kind), target.host, shown(target.delivered_at),
                    shown(target.waiting), notify_target_state(target)});
  print_table({"NAME", "KIND", "HOST", "DELIVERED", "WAITING", "STATE"}, rows);
  if (all->paused_until.unix_ms != 0)
    print_line("paused by " + shown(all->paused_by) + " until " + shown(all->paused_until) +
               "; to resume now, run patronusctl notify resume");
  if (all->needs_confirmation)
    print_line(
        "this cluster is a fork or a copy; if it replaces the original, run patronusctl notify "
        "resume");
  return kOk;
}

int notify_test(Cluster& cluster, const NotifyOptions& options) {
  std::vector<std::string> names{options.target.name};
  if (options.target.name.empty()) {
    names.clear();
    const auto all = call(cluster, to(contract::kGetNotifications));
    for (const contract::NotifyTarget& target : all->targets) names.push_back(target.name);
  }
  if (names.empty())
    throw Stop{kError,
               "no notification targets are configured; add one with patronusctl notify add NAME URL"};
  picojson::array results;
  bool is_ok = true;
  for (const std::string& name : names)
    is_ok = send_notify_test(cluster, name, options.node, results) && is_ok;
  const picojson::object report{{"ok", picojson::value(is_ok)}, {"tests", picojson::value(results)}};
  cluster.printer().for_programs(picojson::value(report).serialize());
  return is_ok ? kOk : kError;
}

int notify_remove(Cluster& cluster, const NotifyOptions& options) {
  const std::string& name = options.target.name;
  const auto all = call(cluster, to(contract::kGetNotifications));
  if (!std::ranges::contains(all->targets, name, &contract::NotifyTarget::name))
    throw Stop{kError, "target " + name + " not found; see patronusctl notify list"};
  const std::string step = "remove target " + name + ", which will no longer receive notifications";
  if (options.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kUsage;
  call(cluster, to(contract::kRemoveNotifyTarget, name));
  return print_done(cluster, "deleted", "removed target " + name);
}

int notify_pause(Cluster& cluster, const NotifyOptions& options) {
  const int64_t seconds = in_ms(parse_duration(options.duration).value_or(Duration{})) / 1000;
  if (seconds < 1 || seconds > contract::kNotifyPauseSecondsMax)
    throw Stop{kUsage, "invalid pause duration: expected 1s to 7d, such as 30m or 2h"};
  const auto all = call(cluster, to(contract::kPauseNotifications).with({seconds}).repeatable());
  return tell(cluster, all,
              "paused notifications for " + spell_duration(std::chrono::seconds(seconds)) + ", until " +
                  shown(all->paused_until) + "; problems still open at that time will be reported");
}

int notify_resume(Cluster& cluster) {
  const auto all = call(cluster, to(contract::kResumeNotifications).repeatable());
  return tell(cluster, all, "resumed notifications; to see the targets, run patronusctl notify list");
}

}  // namespace

void add_notify_commands(const Verb& top) {
  auto& options = top.keep<NotifyOptions>();
  contract::DesiredNotifyTarget& target = options.target;
  const Verb notify =
      top.group("notify", "Manage problem notifications by webhook, chat or email (administrators only).");
  notify.add("add", "Add a notification target. Its URL is stored encrypted and never shown again.",
             {notify_add, options},
             {{"NAME", target.name, "name for the new target"},
              Option("URL", target.url, "https://…, or smtp://… for email; - reads from standard input")
                  .required(false),
              Option("--kind", target.kind, "target type [detected from the URL, else webhook]")
                  .one_of(contract::kNotifyKind.choices)
                  .in_any_case(),
              {"--test", options.tests, "also send a test notification"},
              {"--url-file", options.url_file, "read the URL from a file instead of the command line"},
              {"--secret-file", options.secret_file,
               "file containing the secret: the password for --user, a webhook signing key [generated], or "
               "otherwise a bearer token; - reads from standard input"},
              {"--user", target.user, "user name for authenticating to the target"},
              Option("--to", target.to, "email recipient; may be repeated").with_commas().repeated(),
              {"--from", target.from, "email sender [--user, or the first recipient]"},
              {"--target-ca", options.authority_file, "CA file used to verify the target [the system CAs]"}});
  notify.add("list", "List the notification targets and their delivery status.", notify_list);
  notify.add("test", "Send a test notification and report whether the target accepted it.",
             {notify_test, options},
             {Option("NAME", target.name, "target to test [all targets]").required(false),
              {"--node", options.node, "node to send the test from [the node that receives the request]"}});
  notify.add("remove", "Remove a notification target.", {notify_remove, options},
             {{"NAME", target.name}, {"--dry-run", options.dry_run, "show what would be removed"}});
  notify.add("pause", "Pause notifications during planned maintenance.", {notify_pause, options},
             {{"DURATION", options.duration, "length of the pause, such as 30m or 2h"}});
  notify.add("resume", "Resume notifications, and confirm the targets of a forked or copied cluster.",
             notify_resume);
}

}  // namespace patronus::ctl
