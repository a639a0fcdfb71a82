// The snapshots that a node keeps, and their restore into the running cluster.
#pragma once

#include "core/base/protocol.h"
#include "io/contract/fields.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::protocol {
inline constexpr Version kTemporarySnapshots = 5;
}

namespace patronus::contract {

struct KeptSnapshot {
  std::string id = {};
  Index revision = {};
  uint64_t bytes = 0;
  int64_t made_ms = 0;

  Object table() {
    return {"Snapshot", {{"id", id}, {"revision", revision}, {"bytes", bytes}, {"made_ms", made_ms}}};
  }
};

struct NextPart {
  uint64_t offset = 0;

  Object table() { return {{"offset", offset}}; }
};

struct RestoreRequest {
  std::string id = {};
  bool keep_sessions = false;
  bool dry_run = false;
  bool other_cluster = false;
  std::optional<std::vector<std::string>> namespaces = {};
  std::optional<std::string> app = {};
  std::optional<std::string> as = {};
  bool allow_empty = false;
  bool refuse_later_writes = false;

  Object table() {
    return {
        {"id", id, text(limits::kOperatorBodyBytesMax)},
        {"keep_sessions", keep_sessions, kDefaulted},
        {"dry_run", dry_run, kDefaulted},
        {"other_cluster", other_cluster, kDefaulted},
        {"namespaces", namespaces,
         optional(list_of(text(limits::kNamespaceBytesMax), limits::kRestoredNamespacesMax)),
         "Restore only the keys in these namespaces. Sites, policies and sessions are not affected."},
        {"app", app, optional(text(limits::kNamespaceBytesMax)),
         "Restore only this application: the Redis databases and etcd namespaces it had at the time of the "
         "snapshot, and the application itself if it was removed."},
        {"as", as, optional(text(limits::kNamespaceBytesMax)),
         "Restore a single namespace or application under this name, leaving the original unchanged."},
        {"allow_empty", allow_empty, kOptional,
         "Accept a namespace or application that has no keys in the snapshot, and delete its current keys."},
        {"refuse_later_writes", refuse_later_writes, kOptional,
         "Return 409 instead of starting if a dry run would report later writes."}};
  }
};

struct ReplacedNamespace {
  std::string ns = {};
  std::string as = {};
  uint64_t keys = 0;
  uint64_t keys_now = 0;

  Object table() {
    return {"ReplacedNamespace",
            {{"namespace", ns, "The namespace in the snapshot."},
             {"as", as, "The namespace whose keys are replaced."},
             {"keys", keys, "Number of keys restored from the snapshot."},
             {"keys_now", keys_now, "Number of keys before the restore."}}};
  }
};

struct LeftOut {
  std::string ns = {};
  uint64_t keys = 0;

  Object table() { return {"LeftOut", {{"namespace", ns}, {"keys", keys}}}; }
};

struct LaterWrite {
  std::string ns = {};
  std::string key = {};
  Index revision = {};

  Object table() {
    return {"LaterWrite",
            {{"namespace", ns, kOrNull, "null for a site or policy."}, {"key", key}, {"revision", revision}}};
  }
};

inline constexpr const char* kAboutLeftOut =
    "Number of keys in the snapshot that are skipped because their lease has expired or been revoked.";

struct RestorePlan {
  std::string id = {};
  bool dry_run = false;
  std::string cluster_id = {};
  bool same_cluster = false;
  Index revision = {};
  uint64_t keys = 0;
  uint64_t sites = 0;
  uint64_t policies = 0;
  uint64_t keys_left_out = 0;
  std::vector<LeftOut> left_out = {};
  std::string left_out_text = {};
  Time taken_at = {};
  int64_t age_ms = 0;
  uint64_t keys_now = 0;
  uint64_t sites_now = 0;
  uint64_t policies_now = 0;
  bool replaces_tables = false;
  bool restores_settings = false;
  uint64_t sessions_end = 0;
  std::optional<std::vector<ReplacedNamespace>> namespaces = {};
  uint64_t returning_sites = 0;
  std::vector<std::string> returning_site_names = {};
  std::optional<uint64_t> later_writes = {};
  std::vector<LaterWrite> first_later_writes = {};
  std::vector<std::string> notes = {};

  Object table() {
    return {
        {"id", id},
        {"dry_run", dry_run},
        {"cluster_id", cluster_id},
        {"same_cluster", same_cluster},
        {"revision", revision},
        {"keys", keys},
        {"sites", sites},
        {"policies", policies},
        {"keys_left_out", keys_left_out, kLater, kAboutLeftOut},
        {"left_out", left_out, kLater, "The first 32 namespaces with skipped keys."},
        {"left_out_text", left_out_text, kOptional,
         "Human-readable summary of the skipped keys and the reasons."},
        {"taken_at", taken_at},
        {"age_ms", age_ms},
        {"keys_now", keys_now},
        {"sites_now", sites_now},
        {"policies_now", policies_now},
        {"replaces_tables", replaces_tables, kLater, "False if only some namespaces are restored."},
        {"restores_settings", restores_settings, kLater,
         "Whether settings are restored for namespaces that have none."},
        {"sessions_end", sessions_end},
        {"namespaces", namespaces, kOptional,
         "Present if only some namespaces are restored. The other counts then refer to these namespaces."},
        {"returning_sites", returning_sites, kOptional, "Number of deleted sites that are restored."},
        {"returning_site_names", returning_site_names, kOptional, "Names of the first 32 of these sites."},
        {"later_writes", later_writes, kOptional,
         "Number of keys, sites and policies that were written after the snapshot. The restore discards "
         "these writes."},
        {"first_later_writes", first_later_writes, kOptional, "The earliest 20 of these."},
        {"notes", notes, kOptional, "What the restore changes and what it leaves, as sentences for people."}};
  }
};

struct RestoreStatus {
  std::string state = {};
  std::string id = {};
  std::optional<std::string> by = {};
  std::optional<bool> driven_here = {};
  std::optional<uint64_t> rows_done = {};
  std::optional<uint64_t> rows_total = {};
  std::optional<uint64_t> keys_left_out = {};
  std::optional<std::vector<LeftOut>> left_out = {};
  std::string left_out_text = {};
  std::optional<Time> began_at = {};
  std::optional<Time> ended_at = {};
  Index revision = {};
  std::optional<uint64_t> keys_put = {};
  std::optional<uint64_t> keys_deleted = {};
  std::optional<uint64_t> keys_unchanged = {};
  std::optional<uint64_t> sessions_ended = {};
  std::string error = {};
  std::optional<std::vector<ReplacedNamespace>> namespaces = {};
  std::string application = {};
  std::string token = {};

  Object table() {
    return {"Restore",
            {{"state", state, one_of("none checking beginning staging finishing discarding done failed")},
             {"id", id, kOptional, "The snapshot ID."},
             {"by", by, kOptional, "The ID of the user who requested the restore."},
             {"driven_here", driven_here, kOptional, "Whether the responding node is running the restore."},
             {"rows_done", rows_done, kOptional},
             {"rows_total", rows_total, kOptional},
             {"keys_left_out", keys_left_out, kOptional, kAboutLeftOut},
             {"left_out", left_out, kOptional, "The first 32 namespaces with skipped keys."},
             {"left_out_text", left_out_text, kOptional,
              "Human-readable summary of the skipped keys and the reasons."},
             {"began_at", began_at, kOptional},
             {"ended_at", ended_at, kOptional},
             {"revision", revision, kOptional},
             {"keys_put", keys_put, kOptional,
              "Counts keys, sites and policies, as do keys_deleted and keys_unchanged."},
             {"keys_deleted", keys_deleted, kOptional},
             {"keys_unchanged", keys_unchanged, kOptional},
             {"sessions_ended", sessions_ended, kOptional},
             {"error", error, kOptional},
             {"namespaces", namespaces, kOptional,
              "Present if only some namespaces are restored and the responding node is running the restore."},
             {"application", application, kOptional,
              "The removed application that returns. Only the node that runs the restore reports it, and is "
              "done only once the application exists."},
             {"token", token, kOptional,
              "That application's new token. Only the response that starts the restore has it."}}};
  }
};

constexpr Route<List<KeptSnapshot>> kListSnapshots{"/api/v1/snapshots"};
constexpr Route<KeptSnapshot> kMakeSnapshot{kListSnapshots.path, Method::kPost};
constexpr Route<> kReadSnapshot{"/api/v1/snapshots/{id}"};
constexpr Route<KeptSnapshot> kUploadSnapshot{kReadSnapshot.path, Method::kPut};
constexpr Route<RestoreStatus> kGetRestore{"/api/v1/snapshots/restore"};
// The plan is the answer to a dry run. A restore that begins answers with its status.
constexpr Route<RestorePlan, RestoreRequest> kBeginRestore{kGetRestore.path, Method::kPost};

}  // namespace patronus::contract
