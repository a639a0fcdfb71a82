// Computes the notifications that a target has not received yet. records.h defines target, outbox and
// progress.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "io/services/events/records.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

// The event code for a loss of quorum. These events are skipped, because targets are notified from the
// Outages record instead.
inline constexpr const char* kOutageCode = "no_quorum";

// A snapshot of everything that notifications are made from.
struct Happenings {
  std::string cluster = {};
  std::vector<events::StoredEvent> events = {};
  Outages outages = {};
  QuietTime quiet = {};
};
[[nodiscard]] Happenings happenings_in(const StateView& state);

// Returns the progress that follows once the current outbox is delivered. Its outbox has the next
// notifications, resolved ones first, and at most `count_max`, which must be 2 or more.
[[nodiscard]] Progress advanced(Progress progress, const Target& target, const Happenings& happenings,
                                size_t count_max);

// Returns a firing notification for each alert that the target has received and that isn't resolved yet.
// Alertmanager needs these repeated.
[[nodiscard]] std::vector<Notification> still_firing(const Progress& progress, const Happenings& happenings);

[[nodiscard]] Notification begin_of(const Outage& outage, const std::string& cluster);

}  // namespace patronus::notify
