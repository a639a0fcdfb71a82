// Namespaces as objects: their settings, grants and usage.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/rights/namespace_settings.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct Grant {
  std::string group = {};
  std::string user = {};
  std::string token = {};
  std::string access = {};

  std::string& name_of(Grantee kind) {
    return kind == Grantee::kGroup ? group : kind == Grantee::kUser ? user : token;
  }
  Object table() {
    constexpr Schema kName = optional(text(1, limits::kAccountIdBytesMax));
    return {"Grant",
            {{"group", group, kName, "A group name. Specify exactly one of group, user and token."},
             {"user", user, kName, "A user ID."},
             {"token", token, kName, "A token ID."},
             {"access", access, one_of("read write"), "Write access includes read access."}}};
  }
};

struct NamespaceUsage {
  uint64_t keys = 0;
  uint64_t bytes = 0;
  uint64_t history_bytes = 0;
  Index oldest_revision = {};

  Object table() {
    return {"NamespaceUsage",
            {{"keys", keys},
             {"bytes", bytes, "Size counted towards the namespace's quota."},
             {"history_bytes", history_bytes},
             {"oldest_revision", oldest_revision, "The oldest revision that can still be read."}}};
  }
};

// A row for a member of `settings` is also an option of patronusctl namespace set, and a line of show.
struct Namespace {
  std::string name = {};
  NamespaceSettings settings = {};
  Index mod_revision = {};
  NamespaceUsage usage = {};
  std::optional<std::vector<Grant>> grants = {};  // instead of those in `settings`
  std::string application = {};
  bool shares_quota = false;

  Object table() {
    return {"Namespace",
            {{"name", name, kReadOnly},
             {"quota_bytes", settings.quota_bytes, byte_size(1, limits::kQuotaBytesMax),
              "Memory quota for the namespace. null: only the cluster quota applies, or half of it if "
              "eviction is enabled."},
             {"history_bytes", settings.history_bytes, byte_size(0, limits::kHistoryBudgetMax),
              "Dedicated history budget. null: share a budget with other namespaces. 0: keep no history."},
             {"eviction", settings.eviction, one_of("none expiring oldest", Eviction::kNone),
              "Eviction policy when a write would exceed the quota. none: reject the write. expiring: evict "
              "keys with a TTL, earliest expiry first. oldest: evict the least recently written keys."},
             {"private", settings.is_private,
              "Restrict access to administrators, grantees and tokens scoped to the namespace."},
             {"earlier_tokens", settings.admits_earlier_tokens, optional(kReadOnly),
              "True if an upgrade made the namespace private, so API tokens from before the upgrade keep "
              "their access. A request that has private but not this field ends that."},
             {"grants", grants, optional(at_most(limits::kGrantsMax)), "Available only to administrators."},
             {"application", application, optional(kReadOnly),
              "The application that owns the namespace. If set, the settings shown are the effective ones, "
              "and fields omitted from a request are inherited from the application."},
             {"shares_quota", shares_quota, optional(kReadOnly),
              "Whether the namespace counts towards its application's quota."},
             {"mod_revision", mod_revision, kReadOnly,
              "Revision of the settings, for use with If-Match. 0 if the namespace has no settings."},
             {"usage", usage, kReadOnly}}};
  }
};

struct ClearedKeys {
  uint64_t deleted = 0;
  Index revision = {};
  Object table() { return {{"deleted", deleted, "Number of keys deleted."}, {"revision", revision}}; }
};

constexpr Route<Page<Namespace>> kListNamespaces{"/api/v1/namespaces"};
constexpr Route<Namespace> kGetNamespace{"/api/v1/namespaces/{namespace}"};
constexpr Route<Namespace, Replacement<Namespace>> kPutNamespace{kGetNamespace.path, Method::kPut};
constexpr Route<> kDeleteNamespace{kGetNamespace.path, Method::kDelete};
constexpr Route<ClearedKeys> kClearNamespace{"/api/v1/namespaces/{namespace}/clear", Method::kPost};

}  // namespace patronus::contract
