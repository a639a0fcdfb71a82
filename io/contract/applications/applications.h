// Applications: what each owns, its limits, tokens and login rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/rights/namespace_settings.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/route.h"

namespace patronus::contract {

inline constexpr int64_t kDefaultOverlapSeconds = 86'400;

struct LoginRule {
  std::string path = {};
  bool is_public = false;
  std::string role = "member";
  std::vector<std::string> groups = {};
  // A response has all three if the rule has any condition. If a request has none of them, the conditions of
  // the stored rule stay: clients of release 0.3.0 drop them.
  std::optional<std::vector<std::string>> methods = {};
  std::optional<std::vector<std::string>> networks = {};
  std::optional<bool> second_factor = {};

  Object table() {
    return {
        "LoginRule",
        {{"path", path, text(1, limits::kLoginPathBytesMax),
          "The rule is for this path and those below it. The rules with the longest path decide, and a "
          "request must satisfy one of them."},
         {"public", is_public, kDefaulted, "No login is needed."},
         {"role", role, defaulted(kRole), "The lowest role that may open it."},
         {"groups", groups, defaulted(list_of(text(1, limits::kGroupNameBytesMax), limits::kLoginGroupsMax)),
          "The user must be in one of these groups. Empty: no group is needed."},
         {"methods", methods,
          optional(list_of(text(1, limits::kLoginMethodBytesMax), limits::kLoginMethodsMax)),
          "The request must have one of these methods; GET includes HEAD. Empty: any. If this field and the "
          "next two are missing, the conditions of the path's present rule stay."},
         {"networks", networks,
          optional(list_of(text(1, limits::kAddressBytesMax), limits::kLoginNetworksMax)),
          "The client must be in one of these networks, such as 10.0.0.0/8. Empty: anywhere."},
         {"second_factor", second_factor, kOptional, "The login must have shown a second factor."}}};
  }
};

struct LoginHost {
  std::string host = {};
  std::vector<std::string> upstreams = {};
  std::vector<LoginRule> rules = {};
  std::string rules_from = {};

  Object table() {
    return {
        "LoginHost",
        {{"host", host, text(1, limits::kAddressBytesMax), "As in the application's URL."},
         {"upstreams", upstreams,
          defaulted(list_of(text(1, limits::kAddressBytesMax), limits::kUpstreamsMax)),
          "The application's servers, to which the shipped HAProxy sends its requests: HOST:PORT, "
          "https://HOST:PORT, or https+insecure://HOST:PORT, whose certificate isn't verified."},
         {"rules", rules, defaulted(at_most(limits::kLoginRulesMax)),
          "Everybody with an account may open a path that has no rule."},
         {"rules_from", rules_from, optional(text(1, limits::kAddressBytesMax)),
          "Only in requests, instead of rules: copies the rules of this present host of the application."}}};
  }
};

// What administrators set.
struct ApplicationSettings {
  bool redis = false;
  bool etcd = false;
  std::optional<uint64_t> quota_bytes = {};
  std::optional<uint64_t> history_bytes = {};
  Eviction eviction = Eviction::kNone;
  std::optional<uint64_t> connections_max = {};
  std::optional<uint64_t> work_percent = {};
  std::optional<uint64_t> script_seconds = {};
  std::vector<LoginHost> hosts = {};

  Object table() {
    return {
        "ApplicationSettings",
        {{"redis", redis, kDefaulted,
          "It has 16 Redis databases: the namespaces NAME and NAME-1 to NAME-15."},
         {"etcd", etcd, kDefaulted, "It has a namespace for etcd's API: NAME, or NAME.etcd beside Redis."},
         {"quota_bytes", quota_bytes, defaulted(byte_size(1, limits::kQuotaBytesMax)),
          "What the keys of its namespaces may take together. null: only the cluster's quota, or with "
          "eviction half of it."},
         {"history_bytes", history_bytes, defaulted(byte_size(0, limits::kHistoryBudgetMax)),
          "The budget for the changes of each of its namespaces. null: they share a budget with others. 0: "
          "they have no history."},
         {"eviction", eviction, defaulted(one_of("none expiring oldest", Eviction::kNone)),
          "What a write that doesn't fit removes from any of its namespaces. none: nothing, it is refused. "
          "expiring: the keys that expire soonest. oldest: those that were written least recently."},
         {"connections_max", connections_max, defaulted(integer(1, 1'000'000)),
          "How many connections of Redis and gRPC it may have at each node. null: only the node's limit."},
         {"work_percent", work_percent, defaulted(integer(1, 100)),
          "How much of a node's time its requests may take; further ones wait. null: all that the other "
          "applications leave."},
         {"script_seconds", script_seconds, defaulted(integer(1, limits::kScriptSecondsMax)),
          "How long one of its Lua scripts may run; its other Redis writes wait meanwhile. null: 5 seconds."},
         {"hosts", hosts, defaulted(at_most(limits::kLoginHostsMax)),
          "The hosts at which users log in to it."}}};
  }
};

struct OwnedNamespace {
  std::string name = {};
  std::optional<int64_t> database = {};
  uint64_t keys = 0;
  uint64_t bytes = 0;
  std::optional<uint64_t> quota_bytes = {};
  Eviction eviction = Eviction::kNone;
  bool is_private = false;
  bool has_settings = false;

  Object table() {
    return {"OwnedNamespace",
            {{"name", name},
             {"database", database, "Its number in Redis. null: it is no Redis database."},
             {"keys", keys},
             {"bytes", bytes},
             {"quota_bytes", quota_bytes,
              "Its own quota. Then it doesn't count in the application's. null: it has none."},
             {"eviction", eviction, one_of("none expiring oldest", Eviction::kNone), "The rule in effect."},
             {"private", is_private},
             {"has_settings", has_settings, "It has settings of its own, which win."}}};
  }
};

struct ApplicationUsage {
  uint64_t keys = 0;
  uint64_t bytes = 0;
  uint64_t counted_bytes = 0;
  std::optional<uint64_t> limit_bytes = {};
  std::vector<OwnedNamespace> namespaces = {};

  Object table() {
    return {"ApplicationUsage",
            {{"keys", keys},
             {"bytes", bytes, "Of all its namespaces."},
             {"counted_bytes", counted_bytes, "Of those that have no quota of their own."},
             {"limit_bytes", limit_bytes, "The quota in effect for these. null: only the cluster's."},
             {"namespaces", namespaces, "Those that have keys, or settings besides being private."}}};
  }
};

struct Application : ApplicationSettings {
  std::string name = {};
  bool adopted = false;
  std::string etcd_namespace = {};
  ApplicationUsage usage = {};
  std::optional<std::vector<ListedToken>> tokens = {};
  Time created_at = {};
  Index mod_revision = {};
  std::vector<std::string> warnings = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"Application",
            {{"name", name, kReadOnly},
             {"adopted", adopted, kReadOnly,
              "false: it consists of tokens with a Redis name or an etcd namespace, and has no settings."},
             {"etcd_namespace", etcd_namespace, or_null(kReadOnly)},
             {"usage", usage, kReadOnly},
             {"tokens", tokens, optional(kReadOnly), "Only for administrators, and not in lists."},
             {"created_at", created_at, or_null(kReadOnly)},
             {"mod_revision", mod_revision, kReadOnly, "For If-Match; 0 if it is not adopted."},
             {"warnings", warnings, optional(kReadOnly),
              "Where it may be more open than intended. Only for administrators, and not in lists."}},
            &table_of<ApplicationSettings>()};
  }
};

struct NewApplication : ApplicationSettings {
  std::string name = {};
  bool take_over = false;

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"name", name, text(1, limits::kNamespaceBytesMax), "Also its user name in Redis and etcd."},
             {"take_over", take_over, kDefaulted,
              "Its namespaces may be in use already. Their keys and settings stay, and become its own."}},
            &table_of<ApplicationSettings>()};
  }
};

struct ApplicationToken {
  std::string name = {};
  std::string user = {};
  std::string token = {};
  std::string token_id = {};
  std::vector<Token> replaced = {};
  std::vector<std::string> lost_grants = {};
  std::vector<std::string> warnings = {};

  Object table() {
    return {"ApplicationToken",
            {{"name", name, "Of the application."},
             {"user", user, "The token's name, which is the user name in Redis and etcd."},
             {"token", token, "The secret: their password, and for Authorization: Bearer."},
             {"token_id", token_id},
             {"replaced", replaced, "The tokens that it replaces, with the times at which they end."},
             {"lost_grants", lost_grants, "Namespaces with a grant for those tokens, but not for this one."},
             {"warnings", warnings, kLater, "Where a new application may be more open than intended."}}};
  }
};

struct Rotation {
  int64_t overlap_seconds = kDefaultOverlapSeconds;

  Object table() {
    return {{"overlap_seconds", overlap_seconds, defaulted(integer(0, limits::kOverlapSecondsMax)),
             "For so long the former token stays valid."}};
  }
};

struct RemovedApplication {
  uint64_t deleted_keys = 0;
  Index revision = {};
  Object table() { return {{"deleted_keys", deleted_keys}, {"revision", revision}}; }
};

struct SizedKey {
  std::string ns = {};
  std::string key = {};
  std::string type = {};
  uint64_t bytes = 0;
  std::optional<uint64_t> length = {};

  Object table() {
    return {"SizedKey",
            {{"namespace", ns},
             {"key", key, kOrNull,
              "Its beginning, with \\xHH for bytes that aren't printable. null: the caller may not read it."},
             {"type", type, one_of("string hash set list zset stream")},
             {"bytes", bytes, "What it counts in the quota."},
             {"length", length, "The number of elements. null for a string."}}};
  }
};

struct KeySurvey {
  std::vector<SizedKey> largest = {};
  std::vector<SizedKey> queues = {};
  uint64_t keys = 0;
  uint64_t examined = 0;

  Object table() {
    return {"KeySurvey",
            {{"largest", largest, "The largest first."},
             {"queues", queues, "Lists, sorted sets and streams; the longest first."},
             {"keys", keys, "How many the application has."},
             {"examined", examined, "Fewer than `keys` if the time didn't suffice for all."}}};
  }
};

constexpr Route<Page<Application>> kListApplications{"/api/v1/applications"};
constexpr Route<ApplicationToken, NewApplication> kAddApplication{kListApplications.path, Method::kPost};
constexpr Route<Application> kGetApplication{"/api/v1/applications/{name}"};
constexpr Route<Application, Replacement<Application>> kPutApplication{kGetApplication.path, Method::kPut};
constexpr Route<RemovedApplication> kRemoveApplication{kGetApplication.path, Method::kDelete};
constexpr Route<ApplicationToken, Rotation> kRotateApplication{"/api/v1/applications/{name}/rotate",
                                                               Method::kPost};
constexpr Route<Application> kAdoptApplication{"/api/v1/applications/{name}/adopt", Method::kPost};
constexpr Route<KeySurvey> kSurveyApplication{"/api/v1/applications/{name}/keys"};

}  // namespace patronus::contract
