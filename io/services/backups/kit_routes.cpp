// The routes by which patronusctl learns what a recovery kit needs, and reports a new kit or a drill.
#include <algorithm>
#include <span>
#include <utility>

#include "core/base/archive.h"
#include "core/base/hash.h"
#include "io/base/json/base64.h"
#include "io/base/time_text.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/backups/kit_record.h"
#include "io/services/backups/service.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

// The MAC key with this label stays the same when the cluster secret is replaced.
constexpr std::string_view kCredentialsIdLabel = "join-request";

std::string credentials_id(const StoredTarget& stored, auth::Crypto& crypto) {
  if (!stored.credentials || stored.credentials->secret.empty()) return "";
  const std::string code = crypto.mac(kCredentialsIdLabel, "backup-credentials\n" + stored.credentials->key +
                                                               "\n" + stored.credentials->secret);
  return to_hex(hash64(code));
}

std::string root_pin(const StateView& state) {
  return stored_authority(state).value_or(StoredAuthority{}).pin;
}

// A hash of the targets, a dot, and a hash of the certificate authority.
std::string kit_fingerprint(const std::vector<StoredTarget>& targets, const View& node) {
  uint64_t sum = 0;
  for (const StoredTarget& stored : targets)
    sum += hash64(stored.target.place() + " " + credentials_id(stored, node.crypto));
  return to_hex(sum) + "." + to_hex(hash64(root_pin(node.state)));
}

http::Response kit_response(BackupService& node) { return respond_with(kit_status(node, node.archiver)); }

Step record_kit_as(std::string_view key, BackupService& node, Call& call, Now now) {
  contract::KitContent body;
  if (auto problem = read_into(body, call, nullptr, {8 * limits::kKiB})) return *problem;
  const KitRecord record{body.fingerprint, body.secrets, node.cluster_stamp(now).wall_ms, body.restore_ms};
  const auto write = [&](std::string_view name, std::string value) {
    return write_settings_key(node.state, call, kArchiveNamespace, std::string(name), std::move(value),
                              [&node](const Record&) -> Step { return kit_response(node); });
  };
  // Record a failed drill even if the kit is outdated: it is still the kit that the operator would use.
  if (key == kDrillKey && !body.failure.empty())
    return write(kFailedDrillKey, std::string(contract::kDrillFailed) + " at " +
                                      rfc3339_seconds(record.wall_ms / 1000) + ": " + body.failure);
  if (const std::string reason = why_outdated(record, node.archiver.kit_targets(), node); !reason.empty())
    return Problem::conflict("kit_outdated", "this recovery kit is outdated: " + reason);
  return write(key, serialized(record));
}

const Operation kKitOperations[] = {
    {.route = contract::kGetKit,
     .id = "recoveryKit",
     .summary = "Check whether the recovery kit is current and tested, and get the inputs for a new kit",
     .results = {{200, "Fingerprints only; no secrets are returned."}},
     .handler = +[](BackupService& node, Call&, Now) -> Step { return kit_response(node); }},
    {.route = contract::kRecordKit,
     .id = "recordRecoveryKit",
     .summary = "Record that `patronusctl backup kit` has written a recovery kit",
     .headers = {kIdempotencyKey},
     .results = {{200, "Recorded."}},
     .errors = {409},
     .handler =
         +[](BackupService& node, Call& call, Now now) { return record_kit_as(kKitKey, node, call, now); }},
    {.route = contract::kRecordDrill,
     .id = "recordDrill",
     .summary = "Record the result of `patronusctl backup drill`",
     .headers = {kIdempotencyKey},
     .results = {{200, "Recorded."}},
     .errors = {409},
     .handler =
         +[](BackupService& node, Call& call, Now now) { return record_kit_as(kDrillKey, node, call, now); }},
};

}  // namespace

std::optional<KitRecord> kit_record(const StateView& state, std::string_view key) {
  return stored_record<KitRecord>(state, kArchiveNamespace, key);
}

std::string why_outdated(const KitRecord& kit, const std::vector<StoredTarget>& targets, const View& node) {
  if (targets.empty() || node.crypto.lacks_active()) return "";
  if (const std::string& active = node.crypto.record().active; !std::ranges::contains(kit.secrets, active))
    return "it does not contain cluster secret " + active + ", which encrypts the archive";
  const std::string present = kit_fingerprint(targets, node);
  if (kit.fingerprint == present) return "";
  return kit.fingerprint.starts_with(present.substr(0, present.find('.')))
             ? "the certificate authority has changed"
             : "the backup targets or their credentials have changed";
}

std::string drill_failure(const StateView& state) {
  const std::optional<KeyView> failure = state.get(kArchiveNamespace, kFailedDrillKey);
  if (!failure || failure->mod_revision < revision_of_key(state, kArchiveNamespace, kDrillKey)) return "";
  return std::string(failure->value);
}

contract::KitStatus kit_status(const View& node, const Archiver& archiver) {
  const std::vector<StoredTarget> targets = archiver.kit_targets();
  contract::KitStatus body{.cluster_id = node.state.members().configuration().cluster_id.hex(),
                           .fingerprint = kit_fingerprint(targets, node),
                           .secrets = {node.crypto.record().active},
                           .authority = json::base64url_encode(root_pin(node.state))};
  for (const StoredTarget& stored : targets)
    body.targets.push_back({stored.target.name, stored.target.url(), credentials_id(stored, node.crypto)});
  for (const contract::ArchiveStatus& archive : archiver.status()) {
    for (const contract::SecretSpan& span : archive.secrets) {
      if (!std::ranges::contains(body.secrets, span.fingerprint)) body.secrets.push_back(span.fingerprint);
    }
  }
  const SecretRecord& secrets = node.crypto.record();
  for (const std::string& name : node.crypto.fingerprints()) {
    if (name != secrets.active && name != secrets.previous && !std::ranges::contains(secrets.retired, name))
      body.new_secrets.push_back(name);
  }
  if (!targets.empty()) body.drill_failure = drill_failure(node.state);
  if (const std::optional<KitRecord> kit = kit_record(node.state, kKitKey)) {
    body.made_at = {kit->wall_ms};
    body.outdated = why_outdated(*kit, targets, node);
  }
  const std::optional<KitRecord> drill = kit_record(node.state, kDrillKey);
  if (drill && body.drill_failure.empty() && why_outdated(*drill, targets, node).empty()) {
    body.drilled_at = {drill->wall_ms};
    body.restore_ms = drill->restore_ms;
  }
  return body;
}

std::span<const Operation> kit_operations() { return kKitOperations; }

}  // namespace patronus::api
