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

// The object with the claim, relative to the target.
[[nodiscard]] std::string claim_path(const ClusterId& lost, std::string_view what);

// The claim for a restore of cluster `lost` as of `what`, which is "latest" or a time. Empty if there is
// none. `scratch` is a directory for temporary files.
Result<std::optional<Claim>> read_claim(Objects& objects, const ClusterId& lost, std::string_view what,
                                        const std::string& scratch);
Result<> write_claim(Objects& objects, const ClusterId& lost, std::string_view what, const Claim& claim,
                     const std::string& scratch);
Result<> remove_claim(Objects& objects, const ClusterId& lost, std::string_view what);

}  // namespace patronus::backup
