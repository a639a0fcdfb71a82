#include "io/programs/patronusctl/settings/secret_commands.h"

#include <openssl/rand.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <thread>

#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/limits.h"

namespace patronus::ctl {
namespace {

constexpr const char* kSecretPath = "/api/v1/cluster/secret";
// Nodes report their secrets every two seconds, and the leader replaces the signing key within one.
constexpr auto kSecretPatience = std::chrono::seconds(6);

int print_new_secret(Format format) {
  std::array<unsigned char, limits::kClusterSecretBytesMin> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    print_error("the system gives no random numbers for a cluster secret");
    return kError;
  }
  const std::string text = format_cluster_secret(std::string(bytes.begin(), bytes.end()));
  print_line(format == Format::kJson ? R"({"secret":")" + text + "\"}" : text);
  return kOk;
}

std::string standing_of(const picojson::value& status, const picojson::value& secret) {
  if (secret.to_str() == text_of(status, "active")) return "active";
  if (secret.to_str() == text_of(status, "previous")) return "previous";
  const picojson::array& retired = array_of(status, "retired");
  return std::ranges::find(retired, secret) != retired.end() ? "retired" : "new";
}

std::set<std::string> new_secrets_in(const picojson::value& status) {
  std::set<std::string> names;
  for (const picojson::value& node : array_of(status, "nodes")) {
    for (const picojson::value& secret : array_of(node, "secrets")) {
      if (standing_of(status, secret) == "new") names.insert(secret.to_str());
    }
  }
  return names;
}

int print_secrets(const Cluster& cluster, const HttpReply& reply) {
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value status = json_of(reply);
  Table rows;
  std::set<std::string> standings;
  for (const picojson::value& node : array_of(status, "nodes")) {
    std::string secrets;
    for (const picojson::value& secret : array_of(node, "secrets")) {
      standings.insert(standing_of(status, secret));
      secrets += (secrets.empty() ? "" : ", ") + secret.to_str() + " (" + standing_of(status, secret) + ")";
    }
    rows.push_back({text_of(node, "id"), secrets.empty() ? "not reported" : secrets});
  }
  print_table({"NODE", "FINGERPRINTS OF ITS SECRETS"}, rows);
  if (const std::string sites = text_of(status, "sites_with_old_keys"); sites != "0")
    print_line("sites with a probe key of an earlier secret: " + sites +
               "; such a key works until you replace it");
  if (text_of(status, "previous") != "-") {
    print_line(
        "the previous secret is still accepted; once the users have been active: patronusctl secret retire");
  } else if (standings.contains("new")) {
    print_line("once every node has the new secret: patronusctl secret switch");
  } else if (standings.contains("retired")) {
    print_line(
        "delete the retired secret from the nodes' files; keep a copy for the backups from before the "
        "switch");
  }
  return kOk;
}

HttpReply post_patiently(Cluster& cluster, const std::string& verb, const picojson::object& body) {
  Question question = get(std::string(kSecretPath) + "/" + verb);
  question.method = "POST";
  question.body = picojson::value(body).serialize();
  question.is_safe_to_repeat = true;
  const auto until = std::chrono::steady_clock::now() + kSecretPatience;
  HttpReply reply = cluster.ask(question);
  while (reply.status == 409 && is_true(json_of(reply), "retryable") &&
         std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    reply = cluster.ask(question);
  }
  return reply;
}

int switch_to_new_secret(Cluster& cluster, std::string wanted) {
  if (wanted.empty()) {
    const HttpReply reply = cluster.ask(get(kSecretPath));
    if (reply.status != 200) return explain(reply);
    const std::set<std::string> names = new_secrets_in(json_of(reply));
    if (names.size() != 1) {
      print_error(names.empty()
                      ? "no node has a new secret; append the line that patronusctl secret new prints to "
                        "the cluster-secret file of every node, and reload them"
                      : "the nodes have different new secrets; patronusctl secret status shows them. Give "
                        "all nodes the same one, or name its fingerprint");
      return kConflict;
    }
    wanted = *names.begin();
  }
  return print_secrets(cluster, post_patiently(cluster, "switch", {{"to", picojson::value(wanted)}}));
}

int retire_previous_secret(Cluster& cluster, bool dry_run) {
  const HttpReply reply = cluster.ask(get(kSecretPath));
  if (reply.status != 200) return explain(reply);
  const std::string previous = text_of(json_of(reply), "previous");
  if (previous == "-") {
    print_warning("there is no previous secret to retire");
    return print_secrets(cluster, reply);
  }
  std::string step =
      "retire the secret " + previous + ", which ends the sessions that were not refreshed since the switch";
  for (const picojson::value status = json_of(reply);
       const picojson::value& node : array_of(status, "nodes")) {
    if (text_of(node, "secrets") == "-")
      step += "; node " + text_of(node, "id") + " is down, and can return only with the new secret";
  }
  if (dry_run) {
    print_plan(cluster, step);
    return kOk;
  }
  if (!may_go_on(cluster, step)) return kUsage;
  return print_secrets(cluster, post_patiently(cluster, "retire", {}));
}

}  // namespace

void add_secret_commands(CLI::App& app, const Connection& connection, Run& run) {
  CLI::App* secret = app.add_subcommand(
      "secret",
      "Replaces the cluster secret while the cluster serves: add a new one on every node, switch, retire.");
  secret->require_subcommand(1);
  secret
      ->add_subcommand(
          "new",
          "Prints a new secret. Append it as a line to the cluster-secret file of every node, and "
          "reload them.")
      ->callback(
          [&connection, &run] { run = [&connection] { return print_new_secret(connection.format); }; });
  let_do(secret->add_subcommand("status", "Which secrets the nodes have, and the next step."), connection,
         run, [](Cluster& cluster) { return print_secrets(cluster, cluster.ask(get(kSecretPath))); });
  auto wanted = std::make_shared<std::string>();
  CLI::App* verb = secret->add_subcommand(
      "switch",
      "Makes everything new with the new secret. The old one is still accepted, so nobody is logged out.");
  verb->add_option("FINGERPRINT", *wanted, "from secret status [the only new one]");
  let_do(verb, connection, run,
         [wanted](Cluster& cluster) { return switch_to_new_secret(cluster, *wanted); });
  auto dry_run = std::make_shared<bool>(false);
  verb =
      secret->add_subcommand("retire",
                             "Stops accepting the previous secret. Users who have not been active since the "
                             "switch must log in again; tokens and probe keys keep working.");
  verb->add_flag("--dry-run", *dry_run, "says what would be done, and does nothing");
  let_do(verb, connection, run,
         [dry_run](Cluster& cluster) { return retire_previous_secret(cluster, *dry_run); });
}

}  // namespace patronus::ctl
