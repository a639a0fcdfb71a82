// When a site is in maintenance, by its single window or its recurring one.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/sdwan/site_details.h"

namespace patronus::sdwan {

// A recurrence in a time zone that this node doesn't know has no windows, so the site's alarms stay on.
[[nodiscard]] bool is_in_maintenance(const SiteDetails& site, int64_t wall_ms);

// The window of the site's recurrence that lasts at `wall_ms`, or else the next window. nullopt if the site
// has no recurrence, or if this node doesn't know its time zone.
[[nodiscard]] std::optional<Maintenance> next_recurring_window(const SiteDetails& site, int64_t wall_ms);

}  // namespace patronus::sdwan
