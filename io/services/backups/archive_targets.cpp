#include "io/services/backups/archive_targets.h"

#include <algorithm>
#include <utility>

#include "core/base/archive.h"
#include "core/base/hash.h"
#include "core/base/result.h"
#include "core/state/kv/key_range.h"
#include "core/state/rights/cluster_settings.h"
#include "core/state/system_data.h"
#include "io/node/operations/rewrap.h"
#include "io/services/backups/archive_record.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

// The encryption binds credentials to their target's URL, so that nobody can redirect them to another target.
std::string place_of_credentials(const std::string& url) { return "backup-credentials:" + url; }

std::optional<backup::Credentials> credentials_in(const BackupRecord::Target& stored, auth::Crypto& crypto) {
  if (stored.wrapped_credentials.empty()) return backup::Credentials{};
  const std::optional<std::string> plain =
      crypto.unwrap(stored.wrapped_credentials, place_of_credentials(stored.url));
  if (!plain) return std::nullopt;
  Reader in(*plain);
  backup::Credentials credentials;
  credentials.key = in.bytes(plain->size());
  credentials.secret = in.bytes(plain->size());
  return credentials;
}

bool is_open(const StoredTarget& stored) { return stored.credentials.has_value(); }

void keep_omitted_parameters(backup::Target& target, const std::string& url, const backup::Target& former) {
  const auto keep = [&](std::string_view key, auto member) {
    if (!backup::parameter_in(url, key)) target.*member = former.*member;
  };
  keep("name", &backup::Target::name);
  keep("region", &backup::Target::region);
  keep("force-path-style", &backup::Target::force_path_style);
  keep("retention", &backup::Target::retention);
  keep("sync-interval", &backup::Target::sync_interval);
}

}  // namespace

std::string id_of(const backup::Target& target) { return to_hex(hash64(target.place())); }

Result<std::vector<backup::Target>> targets_after(const std::vector<backup::Target>& stored,
                                                  const std::vector<std::string>& urls, bool keeps_others) {
  std::vector<backup::Target> all;
  for (const std::string& url : urls) {
    backup::Target& target = all.emplace_back(TRY(backup::parse_target(url)));
    if (const std::optional<std::string> retention = backup::parameter_in(url, "retention");
        retention && std::ranges::none_of(*retention, [](char c) { return c >= 'A'; }))
      return Error::invalid("retention=" + *retention +
                            " has no unit; for days, use retention=" + *retention + "d");
    if (const auto former = std::ranges::find(stored, target.place(), &backup::Target::place);
        former != stored.end())
      keep_omitted_parameters(target, url, *former);
  }
  for (const backup::Target& other : stored) {
    if (keeps_others && !std::ranges::contains(all, other.place(), &backup::Target::place))
      all.push_back(other);
  }
  // A new target must not get the default name that a stored one has.
  std::ranges::stable_sort(all, {}, [&](const backup::Target& target) {
    return std::ranges::find(stored, target.place(), &backup::Target::place);
  });
  return backup::parse_targets(backup::joined_urls(all));
}

Duration recorded_retention(const StateView& state, const backup::Target& target) {
  const std::string prefix = std::string(kArchiveRecordPrefix) + id_of(target);
  int64_t longest_ms = 0;
  state.kv().for_each(
      kArchiveNamespace, {prefix, end_of_prefix(prefix)}, SIZE_MAX, [&](const KeyView& stored) {
        longest_ms = std::max(
            longest_ms, deserialized<ArchiveRecord>(stored.value).value_or(ArchiveRecord{}).retention_ms);
        return true;
      });
  return std::chrono::milliseconds(longest_ms);
}

std::vector<StoredTarget> stored_targets(const StateView& state, auth::Crypto& crypto) {
  const auto record =
      stored_record<BackupRecord>(state, kConfigNamespace, kBackupKey).value_or(BackupRecord{});
  std::vector<StoredTarget> targets;
  for (const BackupRecord::Target& stored : record.targets) {
    Result<backup::Target> parsed = backup::parse_target(stored.url);
    if (parsed.ok()) targets.push_back({std::move(*parsed), credentials_in(stored, crypto)});
  }
  return targets;
}

std::string targets_record(const std::vector<StoredTarget>& targets, const std::string& change,
                           auth::Crypto& crypto) {
  BackupRecord record{change.substr(0, limits::kAuditDetailBytesMax), {}};
  for (const auto& [target, credentials] : targets) {
    BackupRecord::Target& stored = record.targets.emplace_back();
    stored.url = target.url();
    if (!credentials || credentials->secret.empty()) continue;
    std::string plain;
    Writer out(plain);
    out.bytes(credentials->key);
    out.bytes(credentials->secret);
    stored.wrapped_credentials = crypto.wrap(plain, place_of_credentials(stored.url));
    auth::wipe(plain);
  }
  return serialized(record);
}

std::optional<BatchOp> rewrapped_backup_credentials(const StateView& state, auth::ClusterSecrets& secrets) {
  if (std::ranges::all_of(stored_targets(state, secrets.active()), is_open)) return std::nullopt;
  const std::vector<StoredTarget> targets = stored_targets(state, secrets);
  if (!std::ranges::all_of(targets, is_open)) return std::nullopt;
  return replacement_of(state, kConfigNamespace, kBackupKey, targets_record(targets, kRewrapChange, secrets));
}

}  // namespace patronus::api
