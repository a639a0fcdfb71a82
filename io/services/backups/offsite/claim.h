// PATRONUS_RESTORE restores a backup only once: the node first claims the restore at the target. Otherwise a
// node that loses its disk later, with the setting still there, would bootstrap a second cluster from the old
// backup instead of joining the first one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/types.h"
#include "io/storage/archive/objects.h"

namespace patronus::backup {

struct Claim {
  ClusterId cluster;  // the new cluster
  NodeId node;        // the node that restores

  friend bool operator==(const Claim&, const Claim&) = default;
};

// The object that claims a restore of cluster `lost` as of `what`, which is "latest" or a time.
[[nodiscard]] std::string claim_path(const ClusterId& lost, std::string_view what);

// `path` is from claim_path(). Empty if there is no claim.
Result<std::optional<Claim>> read_claim(Objects& objects, const std::string& path);
Result<> write_claim(Objects& objects, const std::string& path, const Claim& claim);
// Whether any restore of this cluster is claimed.
Result<bool> has_claims(Objects& objects, const ClusterId& lost);

}  // namespace patronus::backup
