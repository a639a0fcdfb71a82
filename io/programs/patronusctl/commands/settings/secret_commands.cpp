// patronusctl secret and key: replace the cluster secret and the signing key while the cluster serves.
#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "io/contract/accounts/users.h"
#include "io/contract/backups/kit.h"
#include "io/contract/settings/config.h"
#include "io/contract/settings/secrets.h"
#include "io/programs/patronusctl/backups/archive_commands.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using contract::SecretStatus;

// Nodes report their secrets every two seconds, and the leader replaces the signing key within one.
constexpr auto kSecretTimeout = std::chrono::seconds(6);

struct SecretOptions {
  std::string fingerprint;
  bool dry_run = false;
};

int print_new_secret(const Connection& connection, const SecretOptions&) {
  const std::string text = new_cluster_secret();
  return connection.printer.result(R"({"secret":")" + text + "\"}", text);
}

std::string standing_of(const SecretStatus& status, const std::string& secret) {
  if (secret == status.active) return "active";
  if (secret == status.previous) return "previous";
  return std::ranges::contains(status.retired, secret) ? "retired" : "new";
}

std::set<std::string> secrets_in(const SecretStatus& status, std::string_view standing) {
  std::set<std::string> names;
  for (const contract::NodeSecrets& node : status.nodes) {
    for (const std::string& secret : node.secrets.value_or(std::vector<std::string>())) {
      if (standing_of(status, secret) == standing) names.insert(secret);
    }
  }
  return names;
}

int print_secrets(const Cluster& cluster, const Answer<SecretStatus>& status) {
  return cluster.printer().result(status.body, [&] {
    Table rows;
    for (const contract::NodeSecrets& node : status->nodes) {
      std::vector<std::string> secrets = node.secrets.value_or(std::vector<std::string>());
      for (std::string& secret : secrets) secret += " (" + standing_of(*status, secret) + ")";
      rows.push_back({node.id, secrets.empty() ? "not reported" : shown(secrets)});
    }
    print_table({"NODE", "SECRET FINGERPRINTS"}, rows);
    if (status->sites_with_old_keys != 0)
      print_line("sites with a probe key derived from an older secret: " +
                 shown(status->sites_with_old_keys) + "; these keys remain valid until you replace them");
    for (const contract::ArchivedSecret& span : status->archived) {
      print_line(
          "keep secret " + span.fingerprint + " to restore the archive at " + span.target + " from " +
          shown(span.from) + " until " +
          (span.until.unix_ms != 0 ? shown(span.until) : "its next base snapshot, which is in progress"));
    }
    if (!status->previous.empty()) {
      print_line(
          "the previous secret is still accepted; once users have refreshed their sessions, run patronusctl "
          "secret retire");
    } else if (!secrets_in(*status, "new").empty()) {
      print_line(
          "once every node has the new secret, renew your recovery kit with patronusctl backup kit FILE, "
          "then "
          "run patronusctl secret switch");
    } else if (!secrets_in(*status, "retired").empty()) {
      print_line(
          "delete the retired secret from the nodes' secret files, but keep a copy to restore backups taken "
          "before the switch");
    }
  });
}

int show_secrets(Cluster& cluster) {
  return print_secrets(cluster, call(cluster, to(contract::kGetSecrets)));
}

int post_with_retries(Cluster& cluster, const Question& request) {
  const auto until = std::chrono::steady_clock::now() + kSecretTimeout;
  HttpReply reply = cluster.ask(request);
  while (reply.status == 409 && problem_of(reply).retryable && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    reply = cluster.ask(request);
  }
  return print_secrets(cluster, Answer<SecretStatus>(successful(reply)));
}

int switch_to_new_secret(Cluster& cluster, const SecretOptions& options) {
  std::string fingerprint = options.fingerprint;
  if (fingerprint.empty()) {
    const std::set<std::string> names = secrets_in(call(cluster, to(contract::kGetSecrets)).result, "new");
    if (names.size() != 1)
      throw Stop{kConflict, names.empty()
                                ? "no node has a new secret; append the output of patronusctl secret new to "
                                  "the cluster-secret file on every node, then reload the nodes"
                                : "the nodes have different new secrets; see patronusctl secret status. Use "
                                  "the same secret on all nodes, or specify its fingerprint"};
    fingerprint = *names.begin();
  }
  const int code = post_with_retries(cluster, to(contract::kSwitchSecret).with({fingerprint}).repeatable());
  const Answer<contract::KitStatus> kit = attempt(cluster, to(contract::kGetKit));
  if (!kit->targets.empty() && kit->made_at.unix_ms == 0)
    print_warning(
        "from now on, backups can only be restored with the NEW secret; store it outside the cluster: "
        "patronusctl backup kit FILE");
  warn_of_outdated_kit(cluster);
  return code;
}

int retire_previous_secret(Cluster& cluster, const SecretOptions& options) {
  const auto status = call(cluster, to(contract::kGetSecrets));
  if (status->previous.empty()) {
    print_warning("there is no previous secret to retire");
    return print_secrets(cluster, status);
  }
  std::string step = "retire secret " + status->previous +
                     ", which revokes sessions that have not been refreshed since the switch";
  for (const contract::NodeSecrets& node : status->nodes) {
    if (!node.secrets) step += "; node " + node.id + " is down and can only rejoin with the new secret";
  }
  warn_of_outdated_kit(cluster);
  if (options.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kUsage;
  return post_with_retries(cluster, to(contract::kRetireSecret).with({}).repeatable());
}

int rotate_key(Cluster& cluster) {
  call(cluster, to(contract::kRotateSigningKeys).once());
  return print_done(cluster, "rotated",
                    "rotated the signing key; existing access tokens remain valid until they expire");
}

}  // namespace

void add_key_commands(const Verb& top) {
  const Verb key = top.group("key", "Manage the signing key for access tokens (administrators only).");
  key.add("rotate",
          "Rotate the signing key. Existing access tokens remain valid until they expire, so no users are "
          "logged out.",
          rotate_key);
}

void add_secret_commands(const Verb& top) {
  auto& options = top.keep<SecretOptions>();
  const Verb secret = top.group("secret",
                                "Rotate the cluster secret without downtime: add a new secret on every node, "
                                "switch to it, then retire the old one.");
  secret.add("new",
             "Generate and print a new secret. Append it as a new line to the cluster-secret file on every "
             "node, then reload the nodes.",
             {print_new_secret, options});
  secret.add("status", "Show each node's secret fingerprints and the next step.", show_secrets);
  secret.add(
      "switch",
      "Switch the cluster to the new secret. The old secret is still accepted, so no users are logged "
      "out. If the cluster has a recovery kit, first renew it with backup kit.",
      {switch_to_new_secret, options},
      {Option("FINGERPRINT", options.fingerprint, "fingerprint from secret status [the only new secret]")
           .required(false)});
  secret.add("retire",
             "Stop accepting the previous secret. Users who have not been active since the switch must log "
             "in again; tokens and probe keys keep working.",
             {retire_previous_secret, options},
             {{"--dry-run", options.dry_run, "show what would be done without making changes"}});
}

}  // namespace patronus::ctl
