// The settings that the whole cluster shares: its quota.
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "io/api/body.h"
#include "io/api/cluster.h"
#include "io/api/limits.h"
#include "io/api/parameters.h"
#include "io/api/settings_keys.h"
#include "io/api/tables.h"
#include "io/config/size.h"
#include "io/findings/quotas.h"

namespace patronus::api {
namespace {

const Object kConfigDefaults{"", {{"quota_bytes", kInteger}}};
const Object kClusterConfig{
    "ClusterConfig",
    {{"quota_bytes", or_null(kInteger), "For all keys, users and tables. null: the default."},
     {"defaults", object(kConfigDefaults)},
     {"mod_revision", kInteger, "0 if nothing is set."}}};
const Object kConfigChange{
    "",
    {{"quota_bytes", optional(or_null(integer(limits::kQuotaBytesMin, limits::kQuotaBytesMax))),
      "null: the default."},
     {"defaults", optional(kAnything), "Ignored."},
     {"mod_revision", optional(kInteger), "Ignored; use If-Match."}}};

uint64_t default_quota() { return CEILING(kStateBytes, limits::kStateBytesMax); }

http::Response config_response(std::optional<uint64_t> quota, Index revision) {
  std::string body;
  json::Writer out(body);
  number_or_null(out.begin_object(), "quota_bytes", quota);
  out.begin_object("defaults").field("quota_bytes", default_quota()).end();
  out.field("mod_revision", revision.value).finish();
  return object_response(200, std::move(body), revision);
}

http::Response present_config(const Store& store) {
  const Registry& registry = store.registry();
  return config_response(registry.is_quota_set() ? std::optional<uint64_t>(registry.quota()) : std::nullopt,
                         revision_of_key(store, kConfigNamespace, kQuotaKey));
}

Step get_config(Services& node, Call& call, Now) {
  return read_for(call.request, ReachedQuery{}, Consistency::kLinearizable,
                  [&node](const ReadResult&, Now) { return present_config(node.gateway.store()); });
}

// Why some member may be unable to hold this quota; nullopt if all have reported that they can.
std::optional<Problem> refuse_higher_quota(const Services& node, uint64_t quota, Now now) {
  const uint64_t needed =
      limits::kNodeMemory.needed_for(quota + history_budgets(node.gateway.store().registry()));
  const std::map<NodeId, picojson::value> reports =
      node.reports.valid(node.self, own_report(node, now), now.mono);
  std::optional<Problem> unknown;
  for (const Member& member : node.node.raft().log().configuration().members) {
    const auto report = reports.find(member.id);
    const std::optional<findings::NodeMemory> memory =
        report == reports.end() ? std::nullopt : findings::memory_in(report->second);
    if (!memory) {
      unknown = Problem::conflict("memory_unknown",
                                  "node " + member.id +
                                      " has not reported its memory, so the quota can't be raised; start the "
                                      "node if it is down, and try again")
                    .with_retry();
    } else if (const auto shortage = findings::memory_shortage(member.id, *memory, quota, needed)) {
      return Problem::conflict("not_enough_memory", shortage->text + "; " + shortage->remedy);
    }
  }
  return unknown;
}

struct ConfigChange {
  bool names_quota = false;
  std::optional<uint64_t> quota;
};

std::variant<ConfigChange, Problem> read_config_change(const http::Request& request,
                                                       const Registry& registry) {
  return read_body<ConfigChange>(
      request, limits::kOperatorBodyBytesMax, [&](json::Fields& in, ConfigChange& body) {
        (void)in.optional_value("defaults");
        (void)in.optional_int("mod_revision");
        body.names_quota = in.has("quota_bytes");
        if (const std::optional<int64_t> bytes = in.optional_int("quota_bytes", 0))
          body.quota = static_cast<uint64_t>(*bytes);
        if (!body.names_quota || !in.errors().empty()) return;
        const uint64_t histories = history_budgets(registry);
        if (body.quota && (*body.quota < limits::kQuotaBytesMin || *body.quota > limits::kQuotaBytesMax)) {
          in.error("quota_bytes", "is " + format_size(limits::kQuotaBytesMin) + " to " +
                                      format_size(limits::kQuotaBytesMax));
        } else if (body.quota.value_or(default_quota()) < histories) {
          in.error("quota_bytes", "would be less than the history_bytes of all namespaces together, " +
                                      format_size(histories) + "; lower those first");
        }
      });
}

Step change_config(Services& node, Call& call, Now now) {
  const Store& store = node.gateway.store();
  if (const auto refusal = refuse_version_one(store)) return *refusal;
  std::variant<ConfigChange, Problem> body = read_config_change(call.request, store.registry());
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  const ConfigChange change = std::get<ConfigChange>(body);
  if (!change.names_quota) {
    Problem problem;
    Expected expected;
    if (!settings_conditions(call.request, expected, problem)) return problem;
    const Index present = revision_of_key(store, kConfigNamespace, kQuotaKey);
    return expected.value_or(present) == present ? Step(present_config(store)) : settings_changed(present);
  }
  if (const uint64_t quota = change.quota.value_or(default_quota()); quota > store.quota()) {
    if (const auto refusal = refuse_higher_quota(node, quota, now)) return *refusal;
  }
  return write_settings_key(
      store, call, kConfigNamespace, std::string(kQuotaKey),
      change.quota ? std::optional(std::to_string(*change.quota)) : std::nullopt,
      [change](const Record& stored) { return config_response(change.quota, stored.mod_revision); });
}

const Operation kConfigOperations[] = {
    {.path = "/api/v1/cluster/config",
     .id = "clusterConfig",
     .summary = "The settings that the whole cluster shares",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision},
     .results = {{200, "The settings.", object(kClusterConfig), "application/json", {kEtag, kStaleness}}},
     .handler = get_config},
    {.method = http::Method::kPatch,
     .path = "/api/v1/cluster/config",
     .id = "changeClusterConfig",
     .summary = "Changes settings of the cluster; missing fields stay as they are",
     .description =
         "A higher quota gets 409 not_enough_memory or memory_unknown unless every node has reported enough "
         "memory.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIfMatch, kIdempotencyKey},
     .body = {object(kConfigChange)},
     .results = {{200, "The settings.", object(kClusterConfig), "application/json", {kEtag}}},
     .errors = {409},
     .handler = change_config},
};

}  // namespace

std::span<const Operation> config_operations() { return kConfigOperations; }

}  // namespace patronus::api
