// A recovery kit is a file with everything that is needed to restore the cluster from its backups. A drill is
// a test restore with that kit. The cluster only records fingerprints: no secret passes through these routes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

inline constexpr size_t kKitSecretsMax = 64;
inline constexpr int64_t kKitFingerprintBytesMax = 64;
inline constexpr int64_t kDrillFailureBytesMax = 1'536;
// The prefix of KitStatus::drill_failure. A node also reports that text as NodeReport::outdated_kit.
inline constexpr std::string_view kDrillFailed = "the last drill failed";

struct KitTarget {
  BODY();
  std::string FIELD(name);
  std::string FIELD(url);
  std::string FIELD(credentials_id, kOrNull,
                    "Changes whenever the stored credentials change. null if there are none.");
};

struct KitContent {
  BODY();
  std::string FIELD(fingerprint, text(kKitFingerprintBytesMax),
                    "The fingerprint at the time the recovery kit was written.");
  std::vector<std::string> FIELD(secrets, list_of(text(kKitFingerprintBytesMax), kKitSecretsMax),
                                 "Fingerprints of the cluster secrets in the recovery kit.");
  uint64_t FIELD(restore_ms, kDefaulted, "For a drill, the duration of the restore.");
  std::string FIELD(failure, optional(text(kDrillFailureBytesMax)), "For a drill that failed, the reason.");
};

struct KitStatus {
  BODY("RecoveryKit");
  Time FIELD(made_at, kOrNull, "null if no recovery kit has been created.");
  std::string FIELD(outdated, kOrNull, "The reason the latest recovery kit is not sufficient for a restore.");
  Time FIELD(drilled_at, kOrNull, "Time of the last drill, unless the recovery kit it used is outdated.");
  uint64_t FIELD(restore_ms, "Duration of the restore in the last drill.");
  std::string FIELD(cluster_id,
                    "This field and the following ones describe what a new recovery kit must contain.");
  std::string FIELD(fingerprint,
                    "Fingerprint of the targets, their credentials and the certificate authority.");
  std::vector<KitTarget> FIELD(targets);
  std::vector<std::string> FIELD(
      secrets, "Fingerprints of the active secret, followed by the secrets that the archives require.");
  std::string FIELD(authority, kOrNull, "Base64url-encoded SHA-256 hash of the root certificate.");
  std::vector<std::string> FIELD(
      new_secrets, kLater,
      "Fingerprints of this node's secrets that are not active yet. A switch requires a recovery kit "
      "that contains its secret.");
  std::string FIELD(drill_failure, kOptional,
                    "When and why the last drill failed. Omitted once a drill has succeeded.");
};

constexpr Route<KitStatus> kGetKit{"/api/v1/backup/kit"};
constexpr Route<KitStatus, KitContent> kRecordKit{kGetKit.path, Method::kPut};
constexpr Route<KitStatus, KitContent> kRecordDrill{"/api/v1/backup/drill", Method::kPost};

}  // namespace patronus::contract
