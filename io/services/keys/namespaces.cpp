// Namespaces as objects: their settings, grants and usage. Segment 3 of a path is the namespace.
#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/state/rights/namespace_settings.h"
#include "io/base/values/size.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/node/operations/tables.h"
#include "io/services/keys/key_json.h"

namespace patronus::api {
namespace {

constexpr auto kNamespaceQuotaMax = static_cast<int64_t>(limits::kQuotaBytesMax);
constexpr auto kNamespaceHistoryMax = static_cast<int64_t>(limits::kHistoryBudgetMax);
constexpr Schema kEvictionChoice = one_of("none expiring oldest");

const Object kNamespaceGrant{"Grant",
                             {{"group", optional(kText), "A group's name. A grant has one of these three."},
                              {"user", optional(kText), "A user's id."},
                              {"token", optional(kText), "A token's id."},
                              {"access", one_of("read write"), "To write includes to read."}}};
const Object kNamespaceUsage{"NamespaceUsage",
                             {{"keys", kInteger},
                              {"bytes", kInteger, "What counts in its quota."},
                              {"history_bytes", kInteger},
                              {"oldest_revision", kInteger, "Revisions from this one on can be read."}}};
const Object kNamespaceObject{"Namespace",
                              {{"name", kText},
                               {"quota_bytes", or_null(kInteger)},
                               {"history_bytes", or_null(kInteger)},
                               {"eviction", kEvictionChoice},
                               {"private", kBoolean},
                               {"grants", optional(list_of(kNamespaceGrant)), "Only for administrators."},
                               {"mod_revision", kInteger, "Of the settings; 0 if it has none."},
                               {"usage", object(kNamespaceUsage)}}};
const Object kNamespacePage{
    "", {{"items", list_of(kNamespaceObject)}, {"cursor", or_null(kText)}, {"revision", kInteger}}};
const Object kNamespaceChange{
    "",
    {{"quota_bytes", optional(or_null(integer(1, kNamespaceQuotaMax))), "null: only the cluster's quota."},
     {"history_bytes", optional(or_null(integer(0, kNamespaceHistoryMax))),
      "null: it shares a budget with other namespaces. 0: it has no history."},
     {"eviction", optional(kEvictionChoice),
      "expiring: a write that doesn't fit removes keys that have a time to live. oldest: it removes those "
      "that were written least recently."},
     {"private", optional(kBoolean), "Only administrators, its grants and tokens that name it may use it."},
     {"grants", optional(list_of(kNamespaceGrant, limits::kGrantsMax))},
     {"name", optional(kText), "Ignored."},
     {"mod_revision", optional(kInteger), "Ignored; use If-Match."},
     {"usage", optional(kAnything), "Ignored."}}};
const Object kNamespaceCleared{"", {{"deleted", kInteger, "The number of keys."}, {"revision", kInteger}}};

// A grant may name a group before it exists.
bool is_known_grantee(const StateView& store, const Grant& grant) {
  return grant.kind == Grantee::kGroup || store.principal(grant.name, grant.kind == Grantee::kToken);
}

bool sees_grants(const Caller& caller) { return caller.role == UserRole::kAdmin && !caller.is_confined; }

struct NamespaceView {
  std::string_view name;
  const NamespaceSettings& settings;
  Index revision;
  bool shows_grants = false;
};

NamespaceView present_view(const StateView& store, std::string_view name, const Caller& caller) {
  return {name, store.registry().settings(name), revision_of_key(store, kSettingsNamespace, name),
          sees_grants(caller)};
}

void put_namespace(json::Writer& out, const StateView& store, const NamespaceView& view) {
  const NamespaceSettings& settings = view.settings;
  out.begin_object().field("name", view.name);
  number_or_null(out, "quota_bytes", settings.quota_bytes);
  number_or_null(out, "history_bytes", settings.history_bytes);
  out.field("eviction", eviction_text(settings.eviction));
  out.field("private", settings.is_private);
  if (view.shows_grants) {
    out.begin_array("grants");
    for (const Grant& grant : settings.grants) {
      if (!is_known_grantee(store, grant)) continue;
      out.begin_object().field(grantee_text(grant.kind), grant.name);
      out.field("access", grant.access == Action::kWrite ? "write" : "read").end();
    }
    out.end();
  }
  const Space& space = store.kv().space(view.name);
  out.field("mod_revision", view.revision.value).begin_object("usage");
  out.field("keys", space.count()).field("bytes", space.used_bytes());
  out.field("history_bytes", store.change_log().bytes(view.name));
  out.field("oldest_revision", store.change_log().of(view.name).oldest().value).end().end();
}

http::Response namespace_response(int status, const StateView& store, const NamespaceView& view) {
  std::string body;
  json::Writer out(body);
  put_namespace(out, store, view);
  return object_response(status, std::move(body), view.revision);
}

http::Response namespace_page(const Gateway& gateway, const Caller& caller, const PageWanted& wanted,
                              const ReadResult& read) {
  const StateView& store = gateway.store();
  const Keys::Spaces& spaces = store.kv().spaces();
  const auto& configured = store.registry().configured();
  auto space = spaces.upper_bound(wanted.after);
  auto settings = configured.upper_bound(wanted.after);
  Page page(wanted, read);
  while (space != spaces.end() || settings != configured.end()) {
    const bool has_settings =
        settings != configured.end() && (space == spaces.end() || settings->first <= space->first);
    const std::string& name = has_settings ? (settings++)->first : space->first;
    const bool has_space = space != spaces.end() && space->first == name;
    const bool has_keys = has_space && (space++)->second.count() > 0;
    if (is_system_namespace(name) || (!has_settings && !has_keys)) continue;
    if (gateway.authorize(caller, Action::kRead, name) != Permission::kGiven) continue;
    const auto put = [&](json::Writer& out) { put_namespace(out, store, present_view(store, name, caller)); };
    if (!page.add(name, put)) break;
  }
  return std::move(page).finish();
}

Step list_namespace_objects(View& node, Call& call, Now) {
  Problem problem;
  const std::optional<PageWanted> wanted = page_wanted(call.request, problem);
  if (!wanted) return problem;
  return read_for(call.request, ReachedQuery{}, Consistency::kLinearizable,
                  [&node, caller = *call.caller, page = *wanted](const ReadResult& read, Now) {
                    return namespace_page(node.gateway, caller, page, read);
                  });
}

Step get_namespace(View& node, Call& call, Now) {
  if (const auto fault = refuse_namespace(call.request)) return *fault;
  return read_for(call.request, ReachedQuery{}, Consistency::kLinearizable,
                  [&node, caller = *call.caller, name = call.request.segments[3]](const ReadResult&, Now) {
                    const StateView& store = node.state;
                    return namespace_response(200, store, present_view(store, name, caller));
                  });
}

bool has_grantee(const NamespaceSettings& settings, const Grant& grant) {
  return std::ranges::any_of(
      settings.grants, [&](const Grant& one) { return one.kind == grant.kind && one.name == grant.name; });
}

// Adds a grant to `wanted`. A deleted user or token that `present` still names is left out.
void read_grant(json::Fields& in, const StateView& store, const NamespaceSettings& present,
                NamespaceSettings& wanted) {
  const size_t errors = in.errors().size();
  Grant grant;
  int named = 0;
  for (const Grantee kind : {Grantee::kGroup, Grantee::kUser, Grantee::kToken}) {
    std::optional<std::string> name =
        in.optional_string(grantee_text(kind), {.bytes_min = 1, .bytes_max = limits::kAccountIdBytesMax});
    if (!name) continue;
    ++named;
    grant = {kind, std::move(*name)};
  }
  const std::string access = in.required_string("access");
  if (in.errors().size() > errors) return;
  if (access != "read" && access != "write") return in.error("access", "is read or write");
  if (named != 1) return in.error("group", "or user or token: a grant has exactly one of them");
  grant.access = access == "write" ? Action::kWrite : Action::kRead;
  const std::string field(grantee_text(grant.kind));
  if (const auto fault = grant.kind == Grantee::kGroup ? group_name_fault(grant.name) : std::nullopt)
    return in.error(field, "is not valid: " + *fault);
  if (has_grantee(wanted, grant)) return in.error(field, "names '" + grant.name + "' a second time");
  if (is_known_grantee(store, grant)) {
    wanted.grants.push_back(std::move(grant));
  } else if (!has_grantee(present, grant)) {
    in.error(field, "is '" + grant.name + "', which is no " + field + "'s id");
  }
}

void check_history_budget(json::Fields& in, const Registry& registry, uint64_t present, uint64_t wanted) {
  const uint64_t others = history_budgets(registry) - present;
  if (wanted <= present || others + wanted <= registry.quota()) return;
  in.error("history_bytes",
           "is too much: all namespaces together may have as much as the cluster's quota of " +
               format_size(registry.quota()) + ", and the others have " + format_size(others));
}

std::variant<NamespaceSettings, Problem> read_namespace_settings(const http::Request& request,
                                                                 const StateView& store) {
  const NamespaceSettings& present = store.registry().settings(request.segments[3]);
  const auto read = [&](json::Fields& in, NamespaceSettings& wanted) {
    if (const auto bytes = in.optional_int("quota_bytes", 1, kNamespaceQuotaMax))
      wanted.quota_bytes = static_cast<uint64_t>(*bytes);
    if (const auto bytes = in.optional_int("history_bytes", 0, kNamespaceHistoryMax))
      wanted.history_bytes = static_cast<uint64_t>(*bytes);
    check_history_budget(in, store.registry(), present.history_bytes.value_or(0),
                         wanted.history_bytes.value_or(0));
    const std::string eviction = in.optional_string("eviction").value_or("none");
    for (const Eviction known : {Eviction::kExpiring, Eviction::kOldest}) {
      if (eviction == eviction_text(known)) wanted.eviction = known;
    }
    if (eviction != eviction_text(wanted.eviction)) in.error("eviction", "is none, expiring or oldest");
    wanted.is_private = in.optional_bool("private").value_or(false);
    in.optional_objects("grants", limits::kGrantsMax,
                        [&](json::Fields& grant) { read_grant(grant, store, present, wanted); });
    (void)in.optional_string("name");
    (void)in.optional_int("mod_revision");
    (void)in.optional_value("usage");
  };
  return read_body<NamespaceSettings>(request, limits::kHttpBodyBytesMax, read, 8 * limits::kGrantsMax);
}

Step set_namespace(View& node, Call& call, Now) {
  const StateView& store = node.state;
  if (const auto fault = refuse_namespace(call.request)) return *fault;
  if (const auto refusal = refuse_version_one(store)) return *refusal;
  std::variant<NamespaceSettings, Problem> body = read_namespace_settings(call.request, store);
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  const std::string& name = call.request.segments[3];
  const auto& configured = store.registry().configured();
  if (!configured.contains(name) && configured.size() >= limits::kConfiguredNamespacesMax) {
    return Problem::conflict("too_many_namespaces",
                             std::to_string(limits::kConfiguredNamespacesMax) +
                                 " namespaces have settings; remove those that nobody uses");
  }
  const auto& settings = std::get<NamespaceSettings>(body);
  if (settings.eviction == Eviction::kOldest && store.version() < protocol::kEvictionByAge)
    return write_problem(refused(Outcome::kTooOld));
  return write_settings_key(store, call, kSettingsNamespace, name, serialized(settings),
                            [&store, name, settings](const Record& stored) {
                              return namespace_response(stored.version == 1 ? 201 : 200, store,
                                                        {name, settings, stored.mod_revision, true});
                            });
}

Step delete_namespace(View&, Call& call, Now) {
  if (const auto fault = refuse_namespace(call.request)) return *fault;
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  Problem problem;
  Expected expected;
  if (!settings_conditions(call.request, expected, problem)) return problem;
  const std::string& name = call.request.segments[3];
  return write_for(call, ClearOp{name, true, expected}, [name](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kOk) return no_content();
    if (result.outcome == Outcome::kPreconditionFailed) return settings_changed(result.record.mod_revision);
    if (result.outcome != Outcome::kNotFound) return write_problem(result);
    return Problem::not_found("not_found", "the namespace " + name + " has neither keys nor settings");
  });
}

Step clear_namespace(View&, Call& call, Now) {
  if (const auto fault = refuse_namespace(call.request)) return *fault;
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  return write_for(call, ClearOp{call.request.segments[3]}, [](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return write_problem(result);
    std::string body;
    json::Writer out(body);
    out.begin_object().field("deleted", result.number).field("revision", result.revision.value).finish();
    return json_response(200, std::move(body));
  });
}

const Operation kNamespaceOperations[] = {
    {.path = "/api/v1/namespaces",
     .id = "namespaces",
     .summary = "The namespaces that have keys or settings and that the caller may read, in order",
     .need = Need::kMember,
     .programs = Programs::kAll,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor},
     .results = {{200, "A page.", object(kNamespacePage), "application/json", {kStaleness}}},
     .handler = list_namespace_objects},
    {.path = "/api/v1/namespaces/{namespace}",
     .id = "namespace",
     .summary = "The settings and usage of a namespace",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The namespace.", object(kNamespaceObject), "application/json", {kEtag, kStaleness}}},
     .errors = {422},
     .handler = get_namespace},
    {.method = http::Method::kPut,
     .path = "/api/v1/namespaces/{namespace}",
     .id = "putNamespace",
     .summary = "Replaces the settings of a namespace; a missing field gets its default",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIfMatch, kIfNoneMatch, kIdempotencyKey},
     .body = {.schema = object(kNamespaceChange), .is_large = true},
     .results = {{200, "Replaced.", object(kNamespaceObject), "application/json", {kEtag}},
                 {201, "It had no settings.", object(kNamespaceObject), "application/json", {kEtag}}},
     .errors = {409},
     .handler = set_namespace},
    {.method = http::Method::kDelete,
     .path = "/api/v1/namespaces/{namespace}",
     .id = "deleteNamespace",
     .summary = "Deletes the keys and settings of a namespace",
     .need = Need::kAdmin,
     .writes = true,
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{204, "Deleted."}},
     .errors = {404, 409, 422},
     .handler = delete_namespace},
    {.method = http::Method::kPost,
     .path = "/api/v1/namespaces/{namespace}/clear",
     .id = "clearNamespace",
     .summary = "Deletes all keys of a namespace at once",
     .description = "Its settings and locks stay. Its history ends, so watches get `compacted`.",
     .need = Need::kOperator,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{200, "Cleared.", object(kNamespaceCleared)}},
     .errors = {409, 422},
     .handler = clear_namespace},
};

}  // namespace

std::span<const Operation> namespace_operations() { return kNamespaceOperations; }

}  // namespace patronus::api
