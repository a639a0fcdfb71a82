#include "io/contract/settings/cluster_config.h"

#include <algorithm>

#include "core/base/number_text.h"
#include "core/base/text.h"
#include "core/state/kv/limits.h"
#include "io/base/text.h"
#include "io/base/values/size.h"
#include "io/base/values/switch.h"
#include "io/contract/limits.h"
#include "io/contract/settings/config.h"
#include "io/contract/settings/live_settings.h"

namespace patronus::contract {
namespace {

std::string check_quota(std::string& text) {
  if (!exact_number(text)) text = std::to_string(parse_size(text).value_or(0));
  const auto bytes = static_cast<uint64_t>(exact_number(text).value_or(0));
  if (bytes >= limits::kQuotaBytesMin && bytes <= limits::kQuotaBytesMax) return "";
  return "must be between " + format_size(limits::kQuotaBytesMin) + " and " +
         format_size(limits::kQuotaBytesMax);
}

std::string check_zone(std::string& text) {
  return is_node_id(text) ? ""
                          : "'" + text + "' is not a valid zone name; expected a name such as eu-west-1a";
}

std::string check_roles(std::string& text) {
  const std::vector<std::string> roles = list_items(ascii_lower(text));
  for (const std::string& role : roles) {
    if (!std::ranges::contains(list_items(kRole.choices), role))
      return "'" + role +
             "' is not a valid role; expected a comma-separated list of member, viewer, operator or admin";
  }
  text = join(roles, ",");
  return "";
}

std::string check_scripts(std::string& text) {
  text = ascii_lower(trimmed(text));
  if (text == kUnconfinedScripts) return "";
  const std::optional<bool> is_on = parse_switch(text);
  text = is_on.value_or(false) ? "on" : "off";
  return is_on ? "" : "must be on, off or unconfined";
}

std::string check_txn_ops(std::string& text) {
  const auto count = static_cast<uint64_t>(exact_number(text).value_or(0));
  if (count >= limits::kBatchOpsMax && count <= limits::kWideBatchOpsMax) return "";
  return "must be between " + std::to_string(limits::kBatchOpsMax) + " and " +
         std::to_string(limits::kWideBatchOpsMax);
}

std::vector<SharedSetting> shared_rows() {
  std::vector<SharedSetting> rows;
  for (LiveSettings defaults; const Setting& row : defaults.table()) {
    const bool has_variable = std::ranges::contains(settings(), row.name, &Setting::name);
    const std::string scope = has_variable ? "Unless overridden on a node: " : "Applies to all nodes: ";
    rows.push_back({setting_name(row.name), scope + std::string(row.help) + ".", nullptr, row.member.value,
                    row.since, row.member.may_be_empty});
  }
  std::ranges::sort(rows, {}, &SharedSetting::name);
  rows.insert(rows.begin(),
              {{std::string(kQuotaSetting), "Maximum total size of all keys, users and tables.", check_quota},
               {std::string(kLeaderZoneSetting),
                "Preferred leader zone; leadership moves to a healthy voter in this zone.", check_zone},
               {std::string(kFactorRolesSetting),
                "Comma-separated list of roles that require a second factor.", check_roles},
               {std::string(kScriptsSetting),
                "Whether Redis clients can run Lua scripts: on, off, or unconfined to run them even on nodes "
                "without seccomp.",
                check_scripts, "on"},
               {std::string(kTxnOpsSetting), "Maximum number of operations in an etcd transaction.",
                check_txn_ops, std::to_string(limits::kBatchOpsMax)}});
  return rows;
}

// The index in shared_settings(). An unknown name gets the index after the last setting, whose value is never
// set.
size_t index_of_setting(std::string_view name) {
  return static_cast<size_t>(std::ranges::find(shared_settings(), name, &SharedSetting::name) -
                             shared_settings().begin());
}

}  // namespace

const std::vector<SharedSetting>& shared_settings() {
  static const std::vector<SharedSetting> kRows = shared_rows();
  return kRows;
}

std::optional<std::string> SharedValues::value(std::string_view name) const {
  if (name == kQuotaSetting && quota_ && *quota_) return std::to_string(**quota_);
  return texts_.at(index_of_setting(name)).value_or(std::nullopt);
}

void SharedValues::set(std::string_view name, const std::optional<std::string>& text) {
  if (name == kQuotaSetting) {
    quota_.emplace(exact_number(text.value_or("")));
  } else if (const size_t index = index_of_setting(name); index < shared_settings().size()) {
    texts_.at(index).emplace(text);
  }
}

Object SharedValues::table_with(std::string_view title, const Schema& of_quota, const Schema& of_texts) {
  Object made(title);
  for (const SharedSetting& row : shared_settings()) {
    const bool is_quota = row.name == kQuotaSetting;
    made.fields.emplace_back(row.name.c_str(),
                             is_quota ? BoundMember(quota_) : BoundMember(texts_.at(made.fields.size())),
                             is_quota ? of_quota : of_texts, row.description.c_str());
  }
  return made;
}

Object ConfigChange::table() {
  Object made = table_with("", optional(integer(limits::kQuotaBytesMin, limits::kQuotaBytesMax)), kOptional);
  made.fields.insert(made.fields.end(),
                     {{"defaults", ignored, kOptional, "Ignored, as are overrides and version."},
                      {"overrides", ignored, kOptional},
                      {"version", ignored, optional(kInteger)},
                      {"mod_revision", ignored, optional(kInteger), "Ignored; use If-Match."}});
  return made;
}

}  // namespace patronus::contract
