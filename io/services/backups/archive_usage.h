// Estimates one node's monthly requests and bytes at a backup target, from its traffic in the last one or two
// days.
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
  // nullopt during the first seconds of measuring.
  [[nodiscard]] std::optional<contract::ArchiveCost> cost(Instant now) const;
  // Returns a warning if uploads are large and mostly come from caches (namespaces with eviction); otherwise
  // empty.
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

// The texts of warnings for the operator.
[[nodiscard]] std::string versions_warning(const std::string& target);
[[nodiscard]] std::string append_only_warning(const std::string& target, const std::string& refusal);

}  // namespace patronus::api
