// The settings that the whole cluster shares, and their history.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "core/state/rights/cluster_settings.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct SharedSetting {
  std::string name;
  std::string description;
  // Normalizes a value in place. Returns an error message, or "" if the value is valid. Null for a live
  // setting.
  std::string (*check)(std::string& text) = nullptr;
  std::string default_text = {};  // empty if the default depends on the cluster
  protocol::Version since = 0;
  bool may_be_empty = false;
};
// All cluster settings: first those that no node can override, then the live settings (live_settings.h).
[[nodiscard]] const std::vector<SharedSetting>& shared_settings();

// A body with one JSON field for each of the shared_settings(). nullopt means the default value.
class SharedValues {
 public:
  [[nodiscard]] std::optional<std::string> value(std::string_view name) const;
  // Ignores a name that this release doesn't know.
  void set(std::string_view name, const std::optional<std::string>& text);

  Object table() { return table_with("ClusterSettings", {}, {}); }

 protected:
  Object table_with(std::string_view title, const Schema& of_quota, const Schema& of_texts);

 private:
  std::optional<std::optional<int64_t>> quota_;
  std::array<std::optional<std::optional<std::string>>, limits::kSettingsMax> texts_;
};

// A request to change settings. Its JSON has only the fields for which set() was called.
struct ConfigChange : SharedValues {
  Json ignored = {};  // so that a client can send back what it has read

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table();
};

struct SettingOverride {
  BODY();
  std::string FIELD(node);
  std::string FIELD(name);
  std::string FIELD(value);
};

struct ClusterConfig : SharedValues {
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own table()
  BODY("ClusterConfig", extends<SharedValues>());
  SharedValues FIELD(defaults, "Default values, used where a setting is null.");
  std::vector<SettingOverride> FIELD(overrides, "Per-node overrides, as reported by the nodes.");
  uint64_t FIELD(version, "Incremented on every change.");
  Index FIELD(mod_revision, "0 if no setting has ever been changed.");
};

struct ConfigRollback {
  BODY();
  uint64_t FIELD(version, integer(0), "The settings version to roll back to.");
};

struct ConfigEdit : SettingEdit {
  BODY();
  ROW("name", name);
  ROW("before", before);
  ROW("after", after);
};

struct ConfigVersion {
  BODY();
  uint64_t FIELD(version);
  Time FIELD(time);
  std::string FIELD(user, "The ID of the user or token.");
  std::string FIELD(user_name, kOrNull, "null if the user or token has been deleted.");
  std::optional<uint64_t> FIELD(rolled_back_to);
  std::vector<ConfigEdit> FIELD(edits);
};

struct ConfigHistory {
  BODY();
  std::vector<ConfigVersion> FIELD(changes, at_most(limits::kSettingsHistoryMax));
};

constexpr Route<ClusterConfig> kGetConfig{"/api/v1/cluster/config"};
constexpr Route<ClusterConfig, ConfigChange> kChangeConfig{kGetConfig.path, Method::kPatch};
constexpr Route<ConfigHistory> kGetConfigHistory{"/api/v1/cluster/config/history"};
constexpr Route<ClusterConfig, ConfigRollback> kRollBackConfig{"/api/v1/cluster/config/rollback",
                                                               Method::kPost};

}  // namespace patronus::contract
