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

// A response has all fields but the last two.
struct LoginRule {
  std::string path = {};
  bool is_public = false;
  std::optional<std::string> role = {};
  std::optional<std::vector<std::string>> groups = {};
  std::optional<std::vector<std::string>> methods = {};
  std::optional<std::vector<std::string>> networks = {};
  std::optional<bool> second_factor = {};
  bool widen = false;
  bool widened = false;

  Object table() {
    return {
        "LoginRule",
        {{"path", path, text(1, limits::kLoginPathBytesMax),
          "The rule applies to this path and all paths below it. The rules with the longest matching path "
          "take precedence, and a request must satisfy one of them. Omitted fields are taken from the "
          "existing "
          "rule for the path, or else from the enclosing rule."},
         {"public", is_public, kDefaulted, "Whether the path is accessible without logging in."},
         {"role", role, optional(kRole), "The minimum role required for access."},
         {"groups", groups, optional(list_of(text(1, limits::kGroupNameBytesMax), limits::kLoginGroupsMax)),
          "The user must belong to one of these groups, which must exist. If empty, no group is required."},
         {"methods", methods,
          optional(list_of(text(1, limits::kLoginMethodBytesMax), limits::kLoginMethodsMax)),
          "Allowed request methods; GET includes HEAD. If empty, all methods are allowed."},
         {"networks", networks,
          optional(list_of(text(1, limits::kAddressBytesMax), limits::kLoginNetworksMax)),
          "Allowed client networks, such as 10.0.0.0/8. If empty, all networks are allowed."},
         {"second_factor", second_factor, kOptional,
          "Whether the user must have logged in with a second factor."},
         {"widen", widen, kOptional,
          "Request only. Required for a new or changed rule that is not public and admits anyone whom the "
          "existing or the enclosing rule refuses."},
         {"widened", widened, optional(kReadOnly),
          "True if an administrator has confirmed that the rule admits more than the enclosing rule."}}};
  }
};

struct LoginHost {
  std::string host = {};
  std::vector<std::string> upstreams = {};
  std::optional<std::vector<LoginRule>> rules = {};
  std::string rules_from = {};

  Object table() {
    return {"LoginHost",
            {{"host", host, text(1, limits::kAddressBytesMax),
              "The host as it appears in the application's URL."},
             {"upstreams", upstreams,
              defaulted(list_of(text(1, limits::kAddressBytesMax), limits::kUpstreamsMax)),
              "The backend servers that the bundled HAProxy forwards requests to: HOST:PORT, "
              "https://HOST:PORT, or https+insecure://HOST:PORT to skip certificate verification."},
             {"rules", rules, optional(at_most(limits::kLoginRulesMax)),
              "Paths without a rule are accessible to anyone with an account. If omitted, the host keeps its "
              "rules, and a new host gets those of the first host."},
             {"rules_from", rules_from, optional(text(1, limits::kAddressBytesMax)),
              "Request only; alternative to rules. Copies the rules from this existing host of the "
              "application."}}};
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
          "Whether the application has 16 Redis databases: the namespaces NAME and NAME-1 to NAME-15."},
         {"etcd", etcd, kDefaulted,
          "Whether the application has a namespace for the etcd API: NAME, or NAME.etcd if it also uses "
          "Redis."},
         {"quota_bytes", quota_bytes, defaulted(byte_size(1, limits::kQuotaBytesMax)),
          "Memory quota shared by the application's namespaces. If null, only the cluster quota applies, or "
          "half of it if eviction is enabled."},
         {"history_bytes", history_bytes, defaulted(byte_size(0, limits::kHistoryBudgetMax)),
          "History budget for each of the application's namespaces. If null, they share a budget with other "
          "namespaces. 0 disables history."},
         {"eviction", eviction, defaulted(one_of("none expiring oldest", Eviction::kNone)),
          "Eviction policy across the application's namespaces when a write would exceed the quota. none: "
          "reject the write. expiring: evict the keys that expire soonest. oldest: evict the least recently "
          "written keys."},
         {"connections_max", connections_max, defaulted(integer(1, 1'000'000)),
          "Maximum number of Redis and gRPC connections per node. If null, only the node's limit applies."},
         {"work_percent", work_percent, defaulted(integer(1, 100)),
          "Maximum share of a node's time for the application's requests; excess requests are delayed. If "
          "null, it can use any time that other applications leave unused."},
         {"script_seconds", script_seconds, defaulted(integer(1, limits::kScriptSecondsMax)),
          "Time limit for Lua scripts. The application's other Redis writes are blocked while a script runs. "
          "If null, the limit is 5 seconds."},
         {"hosts", hosts, defaulted(at_most(limits::kLoginHostsMax)),
          "The hosts where users log in to the application."}}};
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
             {"database", database,
              "The Redis database number, or null if the namespace is not a Redis database."},
             {"keys", keys},
             {"bytes", bytes},
             {"quota_bytes", quota_bytes,
              "The namespace's own quota, or null if it has none. If set, the namespace does not count "
              "towards the application's quota."},
             {"eviction", eviction, one_of("none expiring oldest", Eviction::kNone),
              "The effective eviction policy."},
             {"private", is_private},
             {"has_settings", has_settings,
              "Whether the namespace has its own settings, which take precedence."}}};
  }
};

struct ApplicationUsage {
  uint64_t keys = 0;
  uint64_t bytes = 0;
  uint64_t counted_bytes = 0;
  std::optional<uint64_t> limit_bytes = {};
  std::vector<OwnedNamespace> namespaces = {};

  Object table() {
    return {
        "ApplicationUsage",
        {{"keys", keys},
         {"bytes", bytes, "Total size of all the application's namespaces."},
         {"counted_bytes", counted_bytes, "Total size of the namespaces that have no quota of their own."},
         {"limit_bytes", limit_bytes,
          "The effective quota for counted_bytes, or null if only the cluster quota applies."},
         {"namespaces", namespaces, "Namespaces that contain keys or have settings other than private."}}};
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
    return {
        "Application",
        {{"name", name, kReadOnly},
         {"adopted", adopted, kReadOnly,
          "If false, the application consists only of tokens with a Redis name or an etcd namespace, and has "
          "no settings."},
         {"etcd_namespace", etcd_namespace, or_null(kReadOnly)},
         {"usage", usage, kReadOnly},
         {"tokens", tokens, optional(kReadOnly), "Returned only to administrators, and omitted from lists."},
         {"created_at", created_at, or_null(kReadOnly)},
         {"mod_revision", mod_revision, kReadOnly,
          "Use with If-Match. 0 if the application has not been adopted."},
         {"warnings", warnings, optional(kReadOnly),
          "Warnings about access that may be broader than intended. Returned only to administrators, and "
          "omitted from lists."}},
        &table_of<ApplicationSettings>()};
  }
};

struct NewApplication : ApplicationSettings {
  std::string name = {};
  bool take_over = false;

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"name", name, text(1, limits::kNamespaceBytesMax),
              "Also used as the application's Redis and etcd user name."},
             {"take_over", take_over, kDefaulted,
              "Allow the application to take over namespaces that are already in use. Their keys and "
              "settings are preserved."}},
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
            {{"name", name, "The application name."},
             {"user", user, "The token's name, which is the user name in Redis and etcd."},
             {"token", token,
              "The token secret. Use it as the Redis or etcd password, or with Authorization: Bearer."},
             {"token_id", token_id},
             {"replaced", replaced, "The replaced tokens, with their expiry times."},
             {"lost_grants", lost_grants,
              "Namespaces that grant access to the replaced tokens but not to the new token."},
             {"warnings", warnings, kLater,
              "Warnings about access to a new application that may be broader than intended."}}};
  }
};

struct Rotation {
  int64_t overlap_seconds = kDefaultOverlapSeconds;

  Object table() {
    return {{"overlap_seconds", overlap_seconds, defaulted(integer(0, limits::kOverlapSecondsMax)),
             "How long the previous token remains valid."}};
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
              "The start of the key, with non-printable bytes escaped as \\xHH. null if the caller is not "
              "allowed to read it."},
             {"type", type, one_of("string hash set list zset stream")},
             {"bytes", bytes, "Size counted towards the quota."},
             {"length", length, "The number of elements, or null for a string."}}};
  }
};

struct KeySurvey {
  std::vector<SizedKey> largest = {};
  std::vector<SizedKey> queues = {};
  uint64_t keys = 0;
  uint64_t examined = 0;

  Object table() {
    return {
        "KeySurvey",
        {{"largest", largest, "The largest keys, in descending order of size."},
         {"queues", queues, "Lists, sorted sets and streams, longest first."},
         {"keys", keys, "Total number of keys in the application."},
         {"examined", examined, "Number of keys examined. Less than `keys` if the scan ran out of time."}}};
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
