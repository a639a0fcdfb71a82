// Whether a site can be reached.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/state/sdwan/tables.h"

namespace patronus::sdwan {

struct SiteHealth {
  size_t reachable = 0;  // endpoints
  int64_t seen_wall_ms = 0;
  int64_t since_wall_ms = 0;  // when an endpoint last began or ceased to answer; 0: none was probed
  std::string_view status = "inactive";
};
[[nodiscard]] SiteHealth health_of(const Tables& tables, const Site& site);

[[nodiscard]] std::string_view path_status_text(PathStatus status);

}  // namespace patronus::sdwan
