// The routes that set the archive's targets, and that end an alarm about them.
#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "core/base/archive.h"
#include "core/base/result.h"
#include "io/base/values/duration.h"
#include "io/contract/backups/archive.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/backups/archive_queries.h"

namespace patronus::api {
namespace {

constexpr BodyLimits kTargetsBody{limits::kBackupTargetsMax * 5 * limits::kKiB};

http::Response targets_response(BackupService& node, std::vector<std::string> warnings = {}) {
  contract::StoredTargets body{.cluster_id = node.state.members().configuration().cluster_id.hex(),
                               .secret = node.crypto.record().active,
                               .warnings = std::move(warnings)};
  for (const auto& [target, credentials] : stored_targets(node.state, node.crypto)) {
    body.targets.push_back({.name = target.name,
                            .url = target.url(),
                            .has_credentials = !credentials || !credentials->secret.empty(),
                            .retention_seconds = static_cast<uint64_t>(in_ms(target.retention) / 1000)});
  }
  return respond_with(body);
}

// `change` gets each archive's record with the id of its target, and returns false to delete it.
using RecordChange = std::function<bool(std::string_view id, ArchiveRecord& record)>;

Step change_records(BackupService& node, const Call& call, const RecordChange& change,
                    http::Response response) {
  BatchOp batch{std::string(kArchiveNamespace), {}, {}, std::nullopt};
  const std::string end = end_of_prefix(kArchiveRecordPrefix);
  node.state.kv().for_each(kArchiveNamespace, {kArchiveRecordPrefix, end}, SIZE_MAX, [&](const KeyView& one) {
    std::optional<ArchiveRecord> record = deserialized<ArchiveRecord>(one.value);
    if (record && !change(one.key.substr(kArchiveRecordPrefix.size()), *record)) {
      batch.then.push_back({StepKind::kDelete, std::string(one.key), Blob(), ""});
    } else if (record && serialized(*record) != one.value) {
      batch.then.push_back({StepKind::kPut, std::string(one.key), Blob(serialized(*record)), ""});
    }
    return batch.then.size() < limits::kBatchOpsMax;
  });
  if (batch.then.empty()) return response;
  return Write{write_by(*call.caller, std::move(batch)),
               [response = std::move(response)](const WriteResult& result, Now) -> Step {
                 return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
               }};
}

struct TargetChange {
  Call call;
  std::vector<StoredTarget> targets = {};
  std::vector<StoredTarget> before = {};
  bool prunes_now = false;
  std::vector<std::string> warnings = {};

  // Null if the target is new.
  const StoredTarget* former(const backup::Target& target) const {
    const auto found =
        std::ranges::find(before, target.place(), [](const auto& one) { return one.target.place(); });
    return found == before.end() ? nullptr : &*found;
  }
};

// A target that is set again later must not be measured by what it held then.
Step follow_targets(BackupService& node, const TargetChange& change) {
  const auto follow = [&](std::string_view id, ArchiveRecord& record) {
    const auto found =
        std::ranges::find(change.targets, id, [](const auto& one) { return id_of(one.target); });
    if (found == change.targets.end()) return !record.is_stored;
    record.is_stored = true;
    if (change.prunes_now)
      record.retention_ms = std::min(record.retention_ms, in_ms(found->target.retention));
    return true;
  };
  return change_records(node, change.call, follow, targets_response(node, change.warnings));
}

Step store_targets(BackupService& node, const std::shared_ptr<TargetChange>& change) {
  std::string urls;
  for (const StoredTarget& one : change->targets) urls += (urls.empty() ? "" : ", ") + one.target.url();
  std::optional<std::string> record;
  if (!change->targets.empty()) record = targets_record(change->targets, urls, node.crypto);
  return write_settings_key(node.state, change->call, kConfigNamespace, std::string(kBackupKey),
                            std::move(record),
                            [&node, change](const Record&) { return follow_targets(node, *change); });
}

// Adds the warnings of a target's test. A target may be full, so one that fails may still get a shorter
// retention.
std::optional<Problem> take_test(const BackupService& node, TargetChange& change, const StoredTarget& tested,
                                 const archive::JobResult& result) {
  const backup::Target& target = tested.target;
  const StoredTarget* former = change.former(target);
  const bool is_shortened = former != nullptr && target.retention < former->target.retention;
  if (const auto* failure = std::get_if<Error>(&result.value)) {
    const std::string reason = "node " + node.self + " can't use " + target.url() + ": " + failure->message;
    if (!is_shortened || former->credentials != tested.credentials)
      return Problem::invalid("target_failed", "nothing was changed because " + reason);
    change.warnings.push_back(reason);
  } else if (const std::string& refusal = std::get<archive::Probed>(result.value).refusal; !refusal.empty()) {
    change.warnings.push_back(append_only_warning(target.name, refusal));
  }
  if (result.traffic.keeps_versions == true) change.warnings.push_back(versions_warning(target.name));
  if (is_shortened) {
    change.warnings.push_back(
        "the retention for " + target.name + " was reduced from " + spell_duration(former->target.retention) +
        " to " + spell_duration(target.retention) + ", so older backups will be deleted " +
        (change.prunes_now ? "now" : "in one hour. To keep them, restore the longer retention before then"));
  }
  return std::nullopt;
}

// Tests the targets from `next` on, and then stores all.
Step test_targets(BackupService& node, const std::shared_ptr<TargetChange>& change, size_t next, Now now) {
  if (next == change->targets.size()) return store_targets(node, change);
  return ask_target(node, change->targets[next], archive::Probe{static_cast<uint64_t>(now.wall.unix_ms)}, now,
                    [&node, change, next](const archive::JobResult& result, Now later) -> Step {
                      if (auto refusal = take_test(node, *change, change->targets[next], result))
                        return *refusal;
                      return test_targets(node, change, next + 1, later);
                    });
}

Checked<StoredTarget> read_target(const contract::WantedTarget& wanted, const TargetChange& change) {
  Result<backup::Target> parsed = backup::parse_target(wanted.url);
  if (!parsed.ok()) return Problem::invalid("bad_target", parsed.message());
  const bool needs_key = parsed->kind != backup::TargetKind::kAzure;
  if (wanted.secret.empty() ? !wanted.key.empty() : needs_key && wanted.key.empty())
    return Problem::invalid("bad_target",
                            "the credentials for " + parsed->url() + " must include both a key and a secret");
  const StoredTarget* former = change.former(*parsed);
  if (former != nullptr && !backup::parameter_in(wanted.url, "retention"))
    parsed->retention = former->target.retention;
  if (!wanted.keeps_credentials)
    return StoredTarget{std::move(*parsed), backup::Credentials{wanted.key, wanted.secret}};
  if (former == nullptr || !wanted.secret.empty())
    return Problem::invalid(
        "bad_target",
        "keeps_credentials requires an existing target and can't be combined with new credentials");
  return StoredTarget{std::move(*parsed), former->credentials};
}

Step set_targets(BackupService& node, Call& call, Now now) {
  contract::WantedTargets body;
  if (auto problem = read_into(body, call, nullptr, kTargetsBody)) return *problem;
  auto change = std::make_shared<TargetChange>(TargetChange{
      .call = call, .before = stored_targets(node.state, node.crypto), .prunes_now = body.prunes_now});
  // Each is parsed alone first, since a list would read a blank in a URL as a separator.
  std::vector<backup::Target> each;
  for (const contract::WantedTarget& wanted : body.targets) {
    change->targets.push_back(TRY(read_target(wanted, *change)));
    each.push_back(change->targets.back().target);
  }
  Result<std::vector<backup::Target>> named = backup::parse_targets(backup::joined_urls(each));
  if (!named.ok()) return Problem::invalid("bad_target", named.message());
  for (size_t i = 0; i < each.size(); ++i) change->targets[i].target = (*named)[i];
  return test_targets(node, change, 0, now);
}

Step get_targets(BackupService& node, Call&, Now) { return targets_response(node); }

Step unset_targets(BackupService& node, Call& call, Now) {
  if (!node.state.get(kConfigNamespace, kBackupKey)) return targets_response(node);
  return store_targets(node, std::make_shared<TargetChange>(TargetChange{.call = call}));
}

Step resume_archives(BackupService& node, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const auto resume = [](std::string_view, ArchiveRecord& record) {
    if (record.writer == ArchiveRecord::Writer::kDisputed) record.writer = ArchiveRecord::Writer::kResumed;
    record.alarm.clear();
    record.since_ms.reset();
    return true;
  };
  return change_records(node, call, resume, no_content());
}

const Operation kTargetOperations[] = {
    {.route = contract::kGetBackupTargets,
     .id = "backupTargets",
     .summary = "List the cluster's backup targets, without their credentials",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The targets."}},
     .handler = get_targets},
    {.route = contract::kSetBackupTargets,
     .id = "setBackupTargets",
     .summary = "Test the targets and configure all nodes to archive to them",
     .description =
         "Replaces the stored targets. Returns 422 target_failed if this node can't use one of them.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{200, "The targets were saved."}},
     .handler = set_targets},
    {.route = contract::kUnsetBackupTargets,
     .id = "unsetBackupTargets",
     .summary = "Stop archiving to the stored targets; existing backups are not deleted",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{200, "No targets are configured."}},
     .handler = unset_targets},
    {.route = contract::kResumeBackup,
     .id = "resumeBackup",
     .summary = "Accept the archives in their current state, clear their alarms and resume archiving",
     .description = "This cluster takes over any archive that a clone of the cluster has written to.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .results = {{204, "The nodes resume archiving within seconds."}},
     .handler = resume_archives},
};

}  // namespace

std::span<const Operation> backup_target_operations() { return kTargetOperations; }

}  // namespace patronus::api
