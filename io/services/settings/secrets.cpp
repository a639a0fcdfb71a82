// Replaces the cluster secret while the cluster serves (io/protocols/auth/cluster_secrets.h).
#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/node/node.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/contract/settings/secrets.h"
#include "io/node/operations/body.h"
#include "io/node/operations/duties.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/tokens/key_ring.h"
#include "io/services/backups/archiver.h"
#include "io/services/backups/kit_record.h"
#include "io/services/cluster/status/cluster.h"
#include "io/services/settings/service.h"
#include "io/services/settings/wrapped_secrets.h"

namespace patronus::api {
namespace {

using Fingerprints = std::optional<std::vector<std::string>>;

// The fingerprints of the secrets that each member and replica has; nullopt for a node that hasn't reported.
std::map<NodeId, Fingerprints> secrets_of_nodes(const SettingsService& node, Now now) {
  const StateView& store = node.state;
  std::map<NodeId, Fingerprints> all;
  for (const Member& member : store.members().configuration().members) all[member.id];
  for (const auto& [id, replica] : store.replicas().all()) all[id];
  for (const auto& [id, report] : reports_with_replicas(node.cluster, now)) {
    if (all.contains(id)) all[id] = report.secrets;
  }
  return all;
}

std::vector<std::string> probe_inputs_of(const StateView& store) {
  std::vector<std::string> inputs = store.derived_key_inputs();
  store.meter().add(inputs.size() * limits::kRedisFindWork);
  return inputs;
}

http::Response secret_status(SettingsService& node, Now now) {
  const SecretRecord& record = node.crypto.record();
  const auto old_keys = std::ranges::count_if(probe_inputs_of(node.state), [&](const std::string& input) {
    return node.crypto.uses_kept_key(auth::kProbeLabel, input);
  });
  contract::SecretStatus status{.active = record.active,
                                .previous = record.previous,
                                .retired = record.retired,
                                .sites_with_old_keys = old_keys};
  for (auto& [id, secrets] : secrets_of_nodes(node, now)) status.nodes.push_back({id, std::move(secrets)});
  for (const contract::ArchiveStatus& archive : node.cluster.backup.archiver->status()) {
    for (const contract::SecretSpan& span : archive.secrets) {
      if (span.fingerprint != record.active)
        status.archived.push_back({archive.name, span.fingerprint, span.from, span.until});
    }
  }
  return respond_with(status);
}

Step write_record(SettingsService& node, const Call& call, const SecretRecord& record) {
  const Index present = revision_of_key(node.state, kConfigNamespace, kSecretKey);
  return write_for(
      call, settings_batch(kConfigNamespace, std::string(kSecretKey), serialized(record), present),
      [&node](const WriteResult& result, Now now) -> Step {
        if (result.outcome == Outcome::kCompareFailed)
          return Problem::conflict("changed_meanwhile", "a concurrent request switched or retired a secret");
        if (result.outcome == Outcome::kRefused)
          return Problem::conflict("sites_changed", "a site got a new key during the switch; try again")
              .with_retry();
        if (result.outcome != Outcome::kOk) return write_problem(result);
        return secret_status(node, now);
      });
}

std::optional<Problem> refuse_without_secret(SettingsService& node) {
  if (!node.crypto.lacks_active() && node.logins.signer() != nullptr) return std::nullopt;
  return Problem::unavailable("no_signing_key", "node " + node.self + " does not have the cluster secret");
}

Problem lacks_secret(const NodeId& id, const std::string& fingerprint) {
  return Problem::conflict("secret_missing",
                           "node " + id + " does not have secret " + fingerprint +
                               "; add it to the node's cluster-secret file and reload the node")
      .with_retry();
}

std::optional<Problem> refuse_switch(SettingsService& node, const std::string& to, Now now) {
  const SecretRecord& record = node.crypto.record();
  if (!record.previous.empty())
    return Problem::conflict(
        "retire_first",
        "secret " + record.previous + " is still accepted; retire it with patronusctl secret retire");
  if (std::ranges::contains(record.retired, to))
    return Problem::conflict("secret_retired", "secret " + to + " has been retired; add a new one");
  for (const auto& [id, secrets] : secrets_of_nodes(node, now)) {
    if (!secrets)
      return Problem::conflict("secret_missing",
                               "node " + id + " has not reported its secrets; start it if it is down")
          .with_retry();
    if (!std::ranges::contains(*secrets, to)) return lacks_secret(id, to);
  }
  // This node is not in that list while it joins.
  if (!std::ranges::contains(node.crypto.fingerprints(), to))
    return Problem::unavailable("secret_missing", "node " + node.self + " does not have secret " + to);
  const std::optional<KitRecord> kit = kit_record(node.state, kKitKey);
  if (kit && !std::ranges::contains(kit->secrets, to) && !node.cluster.backup.archiver->kit_targets().empty())
    return Problem::conflict(
        "kit_outdated",
        "the recovery kit does not contain secret " + to +
            ", so it could not restore later backups; renew it first with patronusctl backup kit FILE");
  return std::nullopt;
}

Step switch_secret(SettingsService& node, Call& call, Now now) {
  if (const auto refusal = refuse_without_secret(node)) return *refusal;
  contract::SecretSwitch body;
  if (auto problem = read_into(body, call, nullptr, {limits::kOperatorBodyBytesMax})) return *problem;
  if (body.to == node.crypto.record().active) return secret_status(node, now);
  if (const auto refusal = refuse_switch(node, body.to, now)) return *refusal;
  const std::optional<SecretRecord> record = node.crypto.switched_to(body.to, probe_inputs_of(node.state));
  if (!record)
    return Problem::conflict(
        "too_many_old_keys",
        "the sites' probe keys depend on too many previous secrets; replace the probe keys first");
  return write_record(node, call, *record);
}

Step retire_secret(SettingsService& node, Call& call, Now now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  if (const auto refusal = refuse_without_secret(node)) return *refusal;
  if (node.crypto.record().previous.empty()) return secret_status(node, now);
  const StateView& store = node.state;
  if (!auth::opens_signing_key(node.crypto.active(), store.accounts()) ||
      !rewrapped_secrets(store, node.crypto).empty())
    return Problem::conflict("still_in_use",
                             "the leader has not yet re-encrypted the cluster's keys with the new secret; "
                             "try again in a moment")
        .with_retry();
  // Ignore nodes that are down: they had the new secret at the switch, and must not delay retiring a leaked
  // secret.
  for (const auto& [id, secrets] : secrets_of_nodes(node, now)) {
    if (secrets && !std::ranges::contains(*secrets, node.crypto.record().active))
      return lacks_secret(id, node.crypto.record().active);
  }
  return write_record(node, call, node.crypto.retired());
}

const Operation kSecretOperations[] = {
    {.route = contract::kGetSecrets,
     .id = "secretStatus",
     .summary = "List the accepted cluster secrets and the secrets held by each node",
     .results = {{200, "The secrets' fingerprints."}},
     .handler = +[](SettingsService& node, Call&, Now now) -> Step { return secret_status(node, now); }},
    {.route = contract::kSwitchSecret,
     .id = "switchSecret",
     .summary = "Activate a different cluster secret; the previous secret is still accepted",
     .description = "Returns 409 kit_outdated while the cluster's recovery kit lacks the new secret.",
     .headers = {kIdempotencyKey},
     .results = {{200, "The secret is now active."}},
     .errors = {409},
     .handler = switch_secret},
    {.route = contract::kRetireSecret,
     .id = "retireSecret",
     .summary = "Retire the previous cluster secret",
     .description = "Sessions that have not been refreshed since the switch can no longer be refreshed.",
     .headers = {kIdempotencyKey},
     .results = {{200, "Only the active secret is now accepted."}},
     .errors = {409},
     .handler = retire_secret},
};

}  // namespace

void add_duties(SettingsService& node, Duties& duties) {
  duties.every(limits::kKeyCheckInterval, [&node](DutyHost& host, Now) {
    if (node.crypto.record().previous.empty() || !host.node().knows_as_leader()) return;
    if (node.logins.keys_are_locked() || node.crypto.lacks_active()) return;
    for (BatchOp& write : rewrapped_secrets(node.state, node.crypto)) host.write_own(std::move(write));
  });
}

std::span<const Operation> secret_operations() { return kSecretOperations; }

}  // namespace patronus::api
