// What one node's use of a target costs, extrapolated from its last one or two days.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/state/rights/registry.h"
#include "io/contract/backups/backups.h"
#include "io/storage/archive/tasks.h"

namespace patronus::api {

class ArchiveUsage {
 public:
  void add(const archive::Traffic& traffic, Instant now);
  // nullopt until it has measured for some seconds.
  [[nodiscard]] std::optional<contract::ArchiveCost> cost(Instant now) const;
  // Empty unless namespaces that evict cause most of a large volume.
  [[nodiscard]] std::string cache_warning(const Registry& registry, Instant now) const;
  bool keeps_versions() const { return keeps_versions_; }

 private:
  struct Period {
    Instant began;
    archive::Traffic traffic;
  };

  std::array<std::optional<Period>, 2> periods_;  // the present one, and the one before
  bool keeps_versions_ = false;
};

// For the operator.
[[nodiscard]] std::string versions_warning(const std::string& target);
[[nodiscard]] std::string append_only_warning(const std::string& target, const std::string& refusal);

}  // namespace patronus::api
