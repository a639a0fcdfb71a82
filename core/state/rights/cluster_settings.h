// What administrators set for the whole cluster. Each is a key in kConfigNamespace, so it is in checkpoints,
// snapshots and backups. apply() reads only the quota; io/contract/settings/live_settings.h gives the rest
// its meaning.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/state/accounts/limits.h"

namespace patronus {

inline constexpr std::string_view kClusterSettingsKey = "settings";
inline constexpr std::string_view kSecretKey = "secret";
inline constexpr std::string_view kProviderKey = "sso";
inline constexpr std::string_view kBackupKey = "backup";
// Followed by a node's id. The value is a decimal number; a node without this key has the full weight.
inline constexpr std::string_view kWeightKeyPrefix = "weight.";
// Its value is a decimal number.
inline constexpr std::string_view kQuotaSetting = "quota_bytes";

struct SettingValue {
  std::string name;
  std::string text;

  void serialize(auto& ar) {
    ar(name, limits::kSettingNameBytesMax);
    ar(text, limits::kSettingBytesMax);
  }
  friend bool operator==(const SettingValue&, const SettingValue&) = default;
};

// nullopt: the setting is not set.
struct SettingEdit {
  std::string name;
  std::optional<std::string> before;
  std::optional<std::string> after;

  void serialize(auto& ar) {
    ar(name, limits::kSettingNameBytesMax);
    ar(before, limits::kSettingBytesMax);
    ar(after, limits::kSettingBytesMax);
  }
  friend bool operator==(const SettingEdit&, const SettingEdit&) = default;
};

// What one request has changed.
struct SettingsChange {
  uint64_t version = 0;  // counts the changes, from 1
  int64_t wall_ms = 0;
  std::string user;
  std::optional<uint64_t> rolled_back_to;
  std::vector<SettingEdit> edits;

  void serialize(auto& ar) {
    ar(version);
    ar(wall_ms);
    ar(user, limits::kAccountIdBytesMax);
    ar(rolled_back_to);
    ar(edits, limits::kSettingsMax, 6);
  }
  friend bool operator==(const SettingsChange&, const SettingsChange&) = default;
};

// All settings are stored in one key, since some are valid only in combination. A release preserves the
// settings that it doesn't know.
struct ClusterSettings {
  std::vector<SettingValue> values;     // by name
  std::vector<SettingsChange> history;  // the latest changes, the oldest first

  // Null if it is not set.
  [[nodiscard]] const std::string* find(std::string_view name) const {
    const auto at = std::ranges::find(values, name, &SettingValue::name);
    return at == values.end() ? nullptr : &at->text;
  }
  [[nodiscard]] uint64_t version() const { return history.empty() ? 0 : history.back().version; }

  void serialize(auto& ar) {
    ar(values, limits::kSettingsMax, 8);
    ar(history, limits::kSettingsHistoryMax, 25);
  }
  friend bool operator==(const ClusterSettings&, const ClusterSettings&) = default;
};

// The OpenID Connect provider at which users log in.
struct ProviderRecord {
  std::string issuer;
  std::string change;          // the latest one, for the audit log
  std::string wrapped_secret;  // the OAuth client secret, encrypted with the cluster secret; may be empty
  std::string settings;        // JSON (io/protocols/oidc/settings.h)

  void serialize(auto& ar) {
    ar(issuer, limits::kIssuerBytesMax);
    ar(change, limits::kAuditDetailBytesMax);
    ar(wrapped_secret, limits::kSettingBytesMax);
    ar(settings, limits::kProviderSettingsBytesMax);
  }
};

// Where the cluster archives its log (io/services/backups/archive_targets.h).
struct BackupRecord {
  struct Target {
    std::string url;
    // Encrypted with the cluster secret. If empty, the machine's own credentials are used.
    std::string wrapped_credentials;

    void serialize(auto& ar) {
      ar(url, limits::kSettingBytesMax);
      ar(wrapped_credentials, limits::kSettingBytesMax);
    }
  };
  std::string change;  // the latest one, for the audit log
  std::vector<Target> targets;

  void serialize(auto& ar) {
    ar(change, limits::kAuditDetailBytesMax);
    ar(targets, limits::kSettingsMax, 8);
  }
};

// A key that was derived from an earlier cluster secret, and is still in use.
struct KeptKey {
  std::string label;    // its purpose
  std::string wrapped;  // encrypted with the active secret
  // Hashes of the only inputs that it is used for, in ascending order; empty: for all.
  std::vector<uint64_t> only_for;

  void serialize(auto& ar) {
    ar(label, limits::kSettingNameBytesMax);
    ar(wrapped, limits::kKiB);
    ar(only_for, limits::kKeptKeyInputsMax, 8);
  }
  friend bool operator==(const KeptKey&, const KeptKey&) = default;
};

// Which cluster secrets are accepted (io/protocols/auth/cluster_secrets.h), each named by its fingerprint. A
// cluster that has never rotated its secret has no such record.
struct SecretRecord {
  std::string active;
  std::string previous;              // still accepted; empty once it is retired
  std::vector<std::string> retired;  // the most recently retired secrets
  std::vector<KeptKey> kept;

  void serialize(auto& ar) {
    ar(active, limits::kSettingNameBytesMax);
    ar(previous, limits::kSettingNameBytesMax);
    ar(retired, limits::kRetiredSecretsKept, 4, limits::kSettingNameBytesMax);
    ar(kept, limits::kKeptKeysMax, 12);
  }
  friend bool operator==(const SecretRecord&, const SecretRecord&) = default;
};

}  // namespace patronus
