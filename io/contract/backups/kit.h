// What the cluster knows about its recovery kit. No secret passes through these routes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

inline constexpr size_t kKitSecretsMax = 64;
inline constexpr int64_t kKitFingerprintBytesMax = 64;
inline constexpr int64_t kDrillFailureBytesMax = 1'536;
// KitStatus::drill_failure begins with these words. A node reports it as NodeReport::outdated_kit.
inline constexpr std::string_view kDrillFailed = "the last drill failed";

struct KitTarget {
  std::string name = {};
  std::string url = {};
  std::string credentials_id = {};

  Object table() {
    return {{"name", name},
            {"url", url},
            {"credentials_id", credentials_id, kOrNull,
             "Changes whenever the stored credentials change. null if there are none."}};
  }
};

struct KitContent {
  std::string fingerprint = {};
  std::vector<std::string> secrets = {};
  uint64_t restore_ms = 0;
  std::string failure = {};

  Object table() {
    return {
        {"fingerprint", fingerprint, text(kKitFingerprintBytesMax),
         "The fingerprint at the time the recovery kit was written."},
        {"secrets", secrets, list_of(text(kKitFingerprintBytesMax), kKitSecretsMax),
         "Fingerprints of the cluster secrets in the recovery kit."},
        {"restore_ms", restore_ms, kDefaulted, "For a drill, the duration of the restore."},
        {"failure", failure, optional(text(kDrillFailureBytesMax)), "For a drill that failed, the reason."}};
  }
};

struct KitStatus {
  Time made_at = {};
  std::string outdated = {};
  Time drilled_at = {};
  uint64_t restore_ms = 0;
  std::string cluster_id = {};
  std::string fingerprint = {};
  std::vector<KitTarget> targets = {};
  std::vector<std::string> secrets = {};
  std::string authority = {};
  std::vector<std::string> new_secrets = {};
  std::string drill_failure = {};

  Object table() {
    return {"RecoveryKit",
            {{"made_at", made_at, kOrNull, "null if no recovery kit has been created."},
             {"outdated", outdated, kOrNull,
              "The reason the latest recovery kit is not sufficient for a restore."},
             {"drilled_at", drilled_at, kOrNull,
              "Time of the last drill, unless the recovery kit it used is outdated."},
             {"restore_ms", restore_ms, "Duration of the restore in the last drill."},
             {"cluster_id", cluster_id,
              "This field and the following ones describe what a new recovery kit must contain."},
             {"fingerprint", fingerprint,
              "Fingerprint of the targets, their credentials and the certificate authority."},
             {"targets", targets},
             {"secrets", secrets,
              "Fingerprints of the active secret, followed by the secrets that the archives require."},
             {"authority", authority, kOrNull, "Base64url-encoded SHA-256 hash of the root certificate."},
             {"new_secrets", new_secrets, kLater,
              "Fingerprints of this node's secrets that are not active yet. A switch requires a recovery kit "
              "that contains its secret."},
             {"drill_failure", drill_failure, kOptional,
              "When and why the last drill failed. Omitted once a drill has succeeded."}}};
  }
};

constexpr Route<KitStatus> kGetKit{"/api/v1/backup/kit"};
constexpr Route<KitStatus, KitContent> kRecordKit{kGetKit.path, Method::kPut};
constexpr Route<KitStatus, KitContent> kRecordDrill{"/api/v1/backup/drill", Method::kPost};

}  // namespace patronus::contract
