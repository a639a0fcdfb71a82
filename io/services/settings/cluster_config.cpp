// The settings that the whole cluster shares, and their history.
#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/base/values/size.h"
#include "io/base/values/switch.h"
#include "io/contract/findings/quotas.h"
#include "io/contract/limits.h"
#include "io/node/gateway/identifier.h"
#include "io/node/operations/body.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/settings_in_use.h"
#include "io/node/operations/settings_keys.h"
#include "io/node/operations/tables.h"
#include "io/services/cluster/cluster.h"
#include "io/services/cluster/placement.h"
#include "io/services/settings/service.h"

namespace patronus::api {
namespace {

constexpr Schema kSettingText = or_null(kText);
const Object kConfigValues{
    "ClusterSettings",
    {{"quota_bytes", or_null(kInteger), "For all keys, users and tables."},
     {"leader_zone", kSettingText, "Leadership moves to a healthy voter in this zone."},
     {"second_factor_roles", kSettingText, "Users with these roles need a second factor; with commas."},
     {"redis_scripts", kSettingText, "on or off: whether Redis clients may run Lua scripts."},
     {"app_hosts", kSettingText, "This and the following ones: as the variable of a node, which wins there."},
     {"election_timeout", kSettingText},
     {"heartbeat_interval", kSettingText},
     {"log_level", kSettingText},
     {"probe_interval", kSettingText},
     {"public_url", kSettingText},
     {"session_idle", kSettingText},
     {"session_life", kSettingText},
     {"trusted_proxies", kSettingText}}};
const Object kOverride{"", {{"node", kText}, {"name", kText}, {"value", kText}}};
const Object kClusterConfig{
    "ClusterConfig",
    {{"defaults", object(kConfigValues), "They apply where the value is null."},
     {"overrides", list_of(kOverride), "Values that are set on nodes, as far as these have reported."},
     {"version", kInteger, "Counts the changes."},
     {"mod_revision", kInteger, "0 if nothing was ever set."}},
    &kConfigValues};
constexpr Schema kSettingChange = optional(or_null(kText));
const Object kConfigChange{
    "",
    {{"quota_bytes", optional(or_null(integer(limits::kQuotaBytesMin, limits::kQuotaBytesMax)))},
     {"leader_zone", kSettingChange},
     {"second_factor_roles", kSettingChange},
     {"redis_scripts", kSettingChange},
     {"app_hosts", kSettingChange},
     {"election_timeout", kSettingChange},
     {"heartbeat_interval", kSettingChange},
     {"log_level", kSettingChange},
     {"probe_interval", kSettingChange},
     {"public_url", kSettingChange},
     {"session_idle", kSettingChange},
     {"session_life", kSettingChange},
     {"trusted_proxies", kSettingChange},
     {"defaults", optional(kAnything), "Ignored, like the next two."},
     {"overrides", optional(kAnything)},
     {"version", optional(kInteger)},
     {"mod_revision", optional(kInteger), "Ignored; use If-Match."}}};
const Object kRollback{"",
                       {{"version", integer(0), "The settings become what they were after this change."}}};
const Object kSettingEdit{"", {{"name", kText}, {"before", kSettingText}, {"after", kSettingText}}};
const Object kSettingsChange{"",
                             {{"version", kInteger},
                              {"time", kTime},
                              {"user", kText, "The id of a user or token."},
                              {"user_name", or_null(kText), "null if it has been deleted."},
                              {"rolled_back_to", or_null(kInteger)},
                              {"edits", list_of(kSettingEdit)}}};
const Object kSettingsHistory{"", {{"changes", list_of(kSettingsChange, limits::kSettingsHistoryMax)}}};

uint64_t default_quota() { return CEILING(kStateBytes, limits::kStateBytesMax); }

std::optional<uint64_t> quota_in(const SettingTexts& texts) {
  const auto at = texts.find(kQuotaSetting);
  const std::optional<int64_t> bytes = at == texts.end() ? std::nullopt : exact_number(at->second);
  return bytes ? std::optional(static_cast<uint64_t>(*bytes)) : std::nullopt;
}

void put_settings(json::Writer& out, const SettingTexts& texts) {
  for (const Field& field : kConfigValues.fields) {
    const auto at = texts.find(field.name);
    if (field.name == kQuotaSetting) {
      number_or_null(out, field.name, quota_in(texts));
    } else if (at == texts.end()) {
      out.key(field.name).null();
    } else {
      out.field(field.name, at->second);
    }
  }
}

// The heartbeat's default follows from the election timeout.
SettingTexts default_settings(const SettingTexts& present) {
  SettingTexts defaults = texts_of({});
  std::erase_if(defaults, [](const auto& one) { return one.second.empty(); });
  SettingTexts without_heartbeat = present;
  without_heartbeat.erase("heartbeat_interval");
  defaults["heartbeat_interval"] =
      texts_of(resolve_settings({}, without_heartbeat).values)["heartbeat_interval"];
  defaults.emplace(kQuotaSetting, std::to_string(default_quota()));
  defaults.emplace(kScriptsSetting, "on");
  return defaults;
}

http::Response present_config(const SettingsService& node, Now now) {
  const StateView& store = node.state;
  const SettingTexts texts = cluster_texts(store);
  const Index revision = revision_of_key(store, kConfigNamespace, kClusterSettingsKey);
  std::string body;
  json::Writer out(body);
  put_settings(out.begin_object(), texts);
  put_settings(out.begin_object("defaults"), default_settings(texts));
  out.end().begin_array("overrides");
  for (const auto& [id, report] : all_reports(node.cluster, now)) {
    if (!report.contains("own_settings") || !report.get("own_settings").is<picojson::object>()) continue;
    for (const auto& [name, value] : report.get("own_settings").get<picojson::object>())
      out.begin_object().field("node", id).field("name", name).field("value", value.to_str()).end();
  }
  out.end().field("version", store.registry().cluster_settings().version());
  out.field("mod_revision", revision.value).finish();
  return object_response(200, std::move(body), revision);
}

Step get_config(SettingsService& node, Call& call, Now) {
  return read_for(call.request, ReachedQuery{}, Consistency::kLinearizable,
                  [&node](const ReadResult&, Now now) { return present_config(node, now); });
}

// A setting can always be put back.
bool was_quota(const StateView& store, uint64_t quota) {
  for (const SettingsChange& change : store.registry().cluster_settings().history) {
    for (const SettingEdit& edit : change.edits) {
      if (edit.name == kQuotaSetting &&
          quota_in({{edit.name, edit.before.value_or("")}}).value_or(default_quota()) == quota)
        return true;
    }
  }
  return false;
}

// Why some member may be unable to hold this quota; nullopt if all have reported that they can.
std::optional<Problem> refuse_higher_quota(const SettingsService& node, uint64_t quota, Now now) {
  const uint64_t needed = limits::kNodeMemory.needed_for(quota + history_budgets(node.state.registry()));
  const std::map<NodeId, picojson::value> reports = all_reports(node.cluster, now);
  for (const auto& [id, report] : reports) {
    const std::optional<findings::NodeMemory> memory = findings::memory_in(report);
    if (const auto shortage = memory ? findings::memory_shortage(id, *memory, quota, needed) : std::nullopt)
      return Problem::conflict("not_enough_memory", shortage->text + "; " + shortage->remedy);
  }
  for (const Member& member : node.gateway.configuration().members) {
    const auto report = reports.find(member.id);
    if (report != reports.end() && findings::memory_in(report->second)) continue;
    return Problem::conflict(
               "memory_unknown",
               "node " + member.id +
                   " has not reported its memory, so the quota can't be raised; start the node if "
                   "it is down, and try again")
        .with_retry();
  }
  return std::nullopt;
}

std::optional<SettingError> check_factor_roles(SettingTexts& texts) {
  const auto at = texts.find(kFactorRolesSetting);
  if (at == texts.end()) return std::nullopt;
  std::string roles;
  for (const std::string& role : list_items(ascii_lower(at->second))) {
    if (!role_of(role))
      return SettingError{at->first,
                          "'" + role + "' is no role; use member, viewer, operator or admin, with commas"};
    roles += (roles.empty() ? "" : ",") + role;
  }
  at->second = roles;
  return std::nullopt;
}

bool would_lack_factor(const StateView& store, const Caller& caller, const SettingTexts& texts) {
  const auto roles = texts.find(kFactorRolesSetting);
  return !caller.is_program() && roles != texts.end() &&
         lacks_factor(*store.accounts().user(caller.user), roles->second);
}

// Also brings the values into their usual spelling.
std::vector<SettingError> check_settings(SettingTexts& texts, const Registry& registry) {
  std::vector<SettingError> errors = check_live_settings(texts);
  if (const auto zone = texts.find(kLeaderZoneSetting); zone != texts.end() && !is_node_id(zone->second))
    errors.push_back({zone->first, "'" + zone->second + "' is not the name of a zone, such as eu-west-1a"});
  if (std::optional<SettingError> error = check_factor_roles(texts)) errors.push_back(std::move(*error));
  if (const auto scripts = texts.find(kScriptsSetting); scripts != texts.end()) {
    const std::optional<bool> is_on = parse_switch(scripts->second);
    if (!is_on) errors.push_back({scripts->first, "is on or off"});
    scripts->second = is_on.value_or(false) ? "on" : "off";
  }
  const auto quota = texts.find(kQuotaSetting);
  if (quota != texts.end() && !quota_in(texts))
    quota->second = std::to_string(parse_size(quota->second).value_or(0));
  const uint64_t bytes = quota_in(texts).value_or(default_quota());
  const uint64_t histories = history_budgets(registry);
  if (quota != texts.end() && (bytes < limits::kQuotaBytesMin || bytes > limits::kQuotaBytesMax)) {
    errors.push_back({quota->first, "is " + format_size(limits::kQuotaBytesMin) + " to " +
                                        format_size(limits::kQuotaBytesMax)});
  } else if (bytes < histories && bytes < registry.quota()) {
    errors.push_back(
        {std::string(kQuotaSetting), "would be less than the history_bytes of all namespaces together, " +
                                         format_size(histories) + "; lower those first"});
  }
  return errors;
}

std::vector<SettingEdit> edits_between(const SettingTexts& before, const SettingTexts& after) {
  const auto value_in = [](const SettingTexts& texts, const std::string& name) {
    return texts.contains(name) ? std::optional(texts.at(name)) : std::nullopt;
  };
  SettingTexts both = before;
  both.insert(after.begin(), after.end());
  std::vector<SettingEdit> edits;
  for (const auto& [name, text] : both) {
    SettingEdit edit{name, value_in(before, name), value_in(after, name)};
    if (edit.before != edit.after) edits.push_back(std::move(edit));
  }
  return edits;
}

std::string settings_after(ClusterSettings settings, const SettingTexts& wanted, SettingsChange&& change) {
  change.version = settings.version() + 1;
  settings.history.push_back(std::move(change));
  settings.values.clear();
  for (const auto& [name, text] : wanted) settings.values.push_back({name, text});
  while (settings.history.size() > limits::kSettingsHistoryMax ||
         (settings.history.size() > 1 && serialized(settings).size() > limits::kSettingsBytesKept))
    settings.history.erase(settings.history.begin());
  return serialized(settings);
}

Step submit_settings(SettingsService& node, const Call& call, std::string value, Index present,
                     Expected expected) {
  BatchOp op = settings_batch(kConfigNamespace, std::string(kClusterSettingsKey), std::move(value), present);
  return write_for(call, std::move(op), [&node, expected](const WriteResult& result, Now then) -> Step {
    if (result.outcome == Outcome::kOk) return present_config(node, then);
    if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
    if (expected) return settings_changed(revision_of_key(node.state, kConfigNamespace, kClusterSettingsKey));
    return Problem::conflict("changed_meanwhile",
                             "somebody else changed the settings at the same moment, so this request changed "
                             "nothing; send it again, with another Idempotency-Key if it had one");
  });
}

// The values were checked against the present ones, so the write counts only if those are still there.
Step write_settings(SettingsService& node, const Call& call, Now now, SettingTexts wanted,
                    std::optional<uint64_t> rolled_back_to) {
  const StateView& store = node.state;
  Problem problem;
  Expected expected;
  if (!settings_conditions(call.request, expected, problem)) return problem;
  const Index present = revision_of_key(store, kConfigNamespace, kClusterSettingsKey);
  if (expected.value_or(present) != present) {
    if (call.request.header("idempotency-key") == nullptr) return settings_changed(present);
    // The request may be a repetition. This write changes nothing, but gets the stored result if there is
    // one.
    return submit_settings(node, call, "", Index{UINT64_MAX}, expected);
  }
  std::vector<json::FieldError> fields;
  for (SettingError& error : check_settings(wanted, store.registry()))
    fields.push_back({std::move(error.name), std::move(error.reason)});
  if (would_lack_factor(store, *call.caller, wanted))
    fields.push_back(
        {std::string(kFactorRolesSetting), "has your own role; add a second factor at the dashboard first"});
  if (!fields.empty())
    return Problem::invalid("invalid_fields", "nothing was changed, since a value is invalid")
        .with_errors(fields);
  if (wanted.contains(kScriptsSetting) && store.version() < protocol::kScriptSwitch)
    return write_problem(refused(Outcome::kTooOld));
  SettingsChange change{0, node.cluster_stamp(now).wall_ms, call.caller->user, rolled_back_to,
                        edits_between(cluster_texts(store), wanted)};
  if (change.edits.empty()) return present_config(node, now);
  if (const uint64_t quota = quota_in(wanted).value_or(default_quota());
      quota > store.quota() && !was_quota(store, quota)) {
    if (const auto refusal = refuse_higher_quota(node, quota, now)) return *refusal;
  }
  return submit_settings(node, call,
                         settings_after(store.registry().cluster_settings(), wanted, std::move(change)),
                         present, expected);
}

// A number is taken as it is written, and a list with commas.
std::optional<std::string> setting_text(const picojson::value& value) {
  if (value.is<std::string>()) return std::string(trimmed(value.get<std::string>()));
  if (value.is<double>()) return value.serialize();
  if (!value.is<picojson::array>()) return std::nullopt;
  std::string items;
  for (const picojson::value& item : value.get<picojson::array>()) {
    if (!item.is<std::string>()) return std::nullopt;
    items += (items.empty() ? "" : ",") + item.get<std::string>();
  }
  return items;
}

Step change_config(SettingsService& node, Call& call, Now now) {
  const StateView& store = node.state;
  if (const auto refusal = refuse_version_one(store)) return *refusal;
  const auto read = [&](json::Fields& in, SettingTexts& texts) {
    texts = cluster_texts(store);
    // So that a client can send back what it has read.
    for (const Field& field : kClusterConfig.fields) (void)in.optional_value(field.name);
    for (const Field& field : kConfigValues.fields) {
      const picojson::value* value = in.optional_value(field.name);
      if (in.has(field.name)) texts.erase(std::string(field.name));
      if (value == nullptr || value->is<picojson::null>()) continue;
      const std::optional<std::string> text = setting_text(*value);
      if (!text)
        in.error(field.name, "is a text, a number, a list of texts, or null", json::FieldFault::kType);
      // Only the proxies can be set to nothing.
      if (text && (!text->empty() || field.name == "trusted_proxies")) texts.emplace(field.name, *text);
    }
  };
  std::variant<SettingTexts, Problem> wanted =
      read_body<SettingTexts>(call.request, limits::kSettingBytesMax, read, limits::kSettingsBodyMembersMax);
  if (auto* wrong = std::get_if<Problem>(&wanted)) return std::move(*wrong);
  return write_settings(node, call, now, std::move(std::get<SettingTexts>(wanted)), std::nullopt);
}

Step roll_back_config(SettingsService& node, Call& call, Now now) {
  const StateView& store = node.state;
  if (const auto refusal = refuse_version_one(store)) return *refusal;
  std::variant<int64_t, Problem> body =
      read_body<int64_t>(call.request, limits::kOperatorBodyBytesMax,
                         [](json::Fields& in, int64_t& version) { version = in.required_int("version", 0); });
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  const auto version = static_cast<uint64_t>(std::get<int64_t>(body));
  const ClusterSettings& settings = store.registry().cluster_settings();
  const uint64_t oldest = settings.version() - settings.history.size();
  if (version < oldest || version > settings.version())
    return Problem::not_found("unknown_version", "the history has the versions " + std::to_string(oldest) +
                                                     " to " + std::to_string(settings.version()));
  SettingTexts wanted = cluster_texts(store);
  for (const SettingsChange& change : std::views::reverse(settings.history)) {
    if (change.version <= version) break;
    for (const SettingEdit& edit : change.edits) {
      wanted.erase(edit.name);
      if (edit.before) wanted.emplace(edit.name, *edit.before);
    }
  }
  return write_settings(node, call, now, std::move(wanted), version);
}

void put_change(json::Writer& out, const SettingsChange& change, const StateView& store) {
  const auto put_text = [&](std::string_view name, const std::optional<std::string>& text) {
    if (text) {
      out.field(name, *text);
    } else {
      out.key(name).null();
    }
  };
  const User* user = store.accounts().user(change.user);
  const ApiToken* token = store.api_token(change.user);
  out.begin_object().field("version", change.version).field("time", rfc3339(change.wall_ms));
  out.field("user", change.user);
  json::text_or_null(out, "user_name", user != nullptr ? user->email : token != nullptr ? token->name : "");
  number_or_null(out, "rolled_back_to", change.rolled_back_to);
  out.begin_array("edits");
  for (const SettingEdit& edit : change.edits) {
    out.begin_object().field("name", edit.name);
    put_text("before", edit.before);
    put_text("after", edit.after);
    out.end();
  }
  out.end().end();
}

Step get_config_history(SettingsService& node, Call& call, Now) {
  return read_for(call.request, ReachedQuery{}, Consistency::kLinearizable, [&node](const ReadResult&, Now) {
    const StateView& store = node.state;
    std::string body;
    json::Writer out(body);
    out.begin_object().begin_array("changes");
    for (const SettingsChange& change : std::views::reverse(store.registry().cluster_settings().history))
      put_change(out, change, store);
    out.finish();
    return json_response(200, std::move(body));
  });
}

const Operation kConfigOperations[] = {
    {.path = "/api/v1/cluster/config",
     .id = "clusterConfig",
     .summary = "The settings that the whole cluster shares",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The settings.", object(kClusterConfig), "application/json", {kEtag, kStaleness}}},
     .handler = get_config},
    {.method = http::Method::kPatch,
     .path = "/api/v1/cluster/config",
     .id = "changeClusterConfig",
     .summary = "Changes settings of the cluster; missing fields stay as they are",
     .description = "null gives the default. All are changed, or none. A "
                    "higher quota gets 409 not_enough_memory or memory_unknown unless every node has "
                    "reported enough memory.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIfMatch, kIdempotencyKey},
     .body = {object(kConfigChange)},
     .results = {{200, "The settings.", object(kClusterConfig), "application/json", {kEtag}}},
     .errors = {409},
     .handler = change_config},
    {.path = "/api/v1/cluster/config/history",
     .id = "clusterConfigHistory",
     .summary = "The latest changes of the cluster's settings, the newest first",
     .need = Need::kAdmin,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The changes.", object(kSettingsHistory), "application/json", {kStaleness}}},
     .handler = get_config_history},
    {.method = http::Method::kPost,
     .path = "/api/v1/cluster/config/rollback",
     .id = "rollBackClusterConfig",
     .summary = "Gives the cluster the settings of an earlier version, as a new change",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIfMatch, kIdempotencyKey},
     .body = {object(kRollback)},
     .results = {{200, "The settings.", object(kClusterConfig), "application/json", {kEtag}}},
     .errors = {404, 409},
     .handler = roll_back_config},
};

}  // namespace

std::span<const Operation> config_operations() { return kConfigOperations; }

}  // namespace patronus::api
