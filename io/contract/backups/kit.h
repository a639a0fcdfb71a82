// What the cluster knows about its recovery kit. No secret passes through these routes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

inline constexpr size_t kKitSecretsMax = 64;
inline constexpr int64_t kKitFingerprintBytesMax = 64;

struct KitTarget {
  std::string name = {};
  std::string url = {};
  std::string credentials_id = {};

  Object table() {
    return {{"name", name},
            {"url", url},
            {"credentials_id", credentials_id, kOrNull,
             "Changes with the stored credentials. null: there are none."}};
  }
};

struct KitContent {
  std::string fingerprint = {};
  std::vector<std::string> secrets = {};
  uint64_t restore_ms = 0;

  Object table() {
    return {
        {"fingerprint", fingerprint, text(kKitFingerprintBytesMax), "As it was when the kit was written."},
        {"secrets", secrets, list_of(text(kKitFingerprintBytesMax), kKitSecretsMax),
         "The fingerprints of the kit's cluster secrets."},
        {"restore_ms", restore_ms, kDefaulted, "Of a drill: how long its restore took."}};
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

  Object table() {
    return {"RecoveryKit",
            {{"made_at", made_at, kOrNull, "null: no kit was written."},
             {"outdated", outdated, kOrNull, "Why the latest kit isn't enough for a restore."},
             {"drilled_at", drilled_at, kOrNull, "The last drill, if its kit is not outdated."},
             {"restore_ms", restore_ms, "How long that drill's restore took."},
             {"cluster_id", cluster_id, "This and the following fields say what a new kit needs."},
             {"fingerprint", fingerprint, "Of the targets, their credentials and the certificate authority."},
             {"targets", targets},
             {"secrets", secrets, "The fingerprint of the active secret, then those that the archives need."},
             {"authority", authority, kOrNull, "The SHA-256 of the root certificate, in base64url."}}};
  }
};

constexpr Route<KitStatus> kGetKit{"/api/v1/backup/kit"};
constexpr Route<KitStatus, KitContent> kRecordKit{kGetKit.path, Method::kPut};
constexpr Route<KitStatus, KitContent> kRecordDrill{"/api/v1/backup/drill", Method::kPost};

}  // namespace patronus::contract
