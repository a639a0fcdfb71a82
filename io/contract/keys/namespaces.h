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
            {{"group", group, kName, "A group's name. A grant has one of these three."},
             {"user", user, kName, "A user's id."},
             {"token", token, kName, "A token's id."},
             {"access", access, one_of("read write"), "To write includes to read."}}};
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
             {"bytes", bytes, "What counts in its quota."},
             {"history_bytes", history_bytes},
             {"oldest_revision", oldest_revision, "Revisions from this one on can be read."}}};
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
    return {
        "Namespace",
        {{"name", name, kReadOnly},
         {"quota_bytes", settings.quota_bytes, byte_size(1, limits::kQuotaBytesMax),
          "What its keys may take. null: only the cluster's quota, or with eviction half of it."},
         {"history_bytes", settings.history_bytes, byte_size(0, limits::kHistoryBudgetMax),
          "Its own budget for changes. null: it shares a budget with other namespaces. 0: it has no "
          "history."},
         {"eviction", settings.eviction, one_of("none expiring oldest", Eviction::kNone),
          "none: a write that doesn't fit is refused. expiring: it removes keys that have a time to live, "
          "those that expire soonest first. oldest: it removes those that were written least recently."},
         {"private", settings.is_private,
          "Only administrators, its grants and tokens that name it may use it."},
         {"grants", grants, optional(at_most(limits::kGrantsMax)), "Only for administrators."},
         {"application", application, optional(kReadOnly),
          "The application that owns it. The settings are then those in effect, and a field that a request "
          "leaves out follows the application."},
         {"shares_quota", shares_quota, optional(kReadOnly), "It counts in the quota of its application."},
         {"mod_revision", mod_revision, kReadOnly, "Of the settings, for If-Match; 0 if it has none."},
         {"usage", usage, kReadOnly}}};
  }
};

struct ClearedKeys {
  uint64_t deleted = 0;
  Index revision = {};
  Object table() { return {{"deleted", deleted, "The number of keys."}, {"revision", revision}}; }
};

constexpr Route<Page<Namespace>> kListNamespaces{"/api/v1/namespaces"};
constexpr Route<Namespace> kGetNamespace{"/api/v1/namespaces/{namespace}"};
constexpr Route<Namespace, Replacement<Namespace>> kPutNamespace{kGetNamespace.path, Method::kPut};
constexpr Route<> kDeleteNamespace{kGetNamespace.path, Method::kDelete};
constexpr Route<ClearedKeys> kClearNamespace{"/api/v1/namespaces/{namespace}/clear", Method::kPost};

}  // namespace patronus::contract
