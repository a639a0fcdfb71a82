// Finds out what a target has not heard yet.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "io/services/events/records.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

// The history's event for a lost majority. Targets hear of it through the record of outages instead.
inline constexpr const char* kOutageCode = "no_quorum";

// What there is to tell.
struct Happenings {
  std::string cluster = {};
  std::vector<events::StoredEvent> events = {};
  Outages outages = {};
  QuietTime quiet = {};
};
[[nodiscard]] Happenings happenings_in(const StateView& state);

// The progress after the present outbox was delivered. Its outbox has the next notifications: ends before
// begins, and at most `count_max`, which must be 2 or more.
[[nodiscard]] Progress advanced(Progress progress, const Target& target, const Happenings& happenings,
                                size_t count_max);

// The begins of all open events that the target knows, for a repeat.
[[nodiscard]] std::vector<Notification> still_firing(const Progress& progress, const Happenings& happenings);

[[nodiscard]] Notification begin_of(const Outage& outage, const std::string& cluster);

}  // namespace patronus::notify
