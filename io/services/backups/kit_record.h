// The cluster's records about its recovery kit and the last drill (a test restore from the kit), in
// kArchiveNamespace. They contain fingerprints, and no secrets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/contract/backups/kit.h"
#include "io/node/operations/view.h"
#include "io/services/backups/archive_targets.h"

namespace patronus::api {

inline constexpr std::string_view kKitKey = "kit";
inline constexpr std::string_view kDrillKey = "drill";
inline constexpr std::string_view kFailedDrillKey = "failed-drill";  // has KitStatus::drill_failure

struct KitRecord {
  std::string fingerprint;
  std::vector<std::string> secrets;
  int64_t wall_ms = 0;
  uint64_t restore_ms = 0;

  void serialize(auto& ar) {
    ar(fingerprint, contract::kKitFingerprintBytesMax);
    ar(secrets, contract::kKitSecretsMax, 4, size_t{contract::kKitFingerprintBytesMax});
    ar(wall_ms);
    ar(restore_ms);
  }
};

[[nodiscard]] std::optional<KitRecord> kit_record(const StateView& state, std::string_view key);
// Returns why the kit can't restore the current cluster; empty if it can, or if this node can't tell.
[[nodiscard]] std::string why_outdated(const KitRecord& kit, const std::vector<StoredTarget>& targets,
                                       const View& node);

// Empty unless a drill has failed since the last one that succeeded.
[[nodiscard]] std::string drill_failure(const StateView& state);

class Archiver;
[[nodiscard]] contract::KitStatus kit_status(const View& node, const Archiver& archiver);

}  // namespace patronus::api
