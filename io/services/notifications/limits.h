// Limits and timeouts of notifications. The limits of API requests are in
// io/contract/cluster/notifications.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "core/base/time.h"

namespace patronus::notify {

inline constexpr Duration kTick = std::chrono::milliseconds(500);
// Events that follow each other within this time share a message.
inline constexpr Duration kGroupWait = std::chrono::seconds(2);
inline constexpr size_t kOutboxMax = 20;
// A webhook gets one request for each notification, unless its outbox has more than this many.
inline constexpr size_t kSingleRequestsMax = 10;
// A target is notified of at most this many events that began and ended while it was unreachable; the latest
// are kept.
inline constexpr size_t kMissedEventsMax = 100;
inline constexpr size_t kOutagesKept = 8;

inline constexpr Duration kDeliveryTimeout = std::chrono::seconds(20);
inline constexpr Duration kTestTimeout = std::chrono::seconds(8);  // less than patronusctl's timeout
inline constexpr size_t kTestsMax = 2;                             // at a time, on each node
inline constexpr Duration kRetryMin = std::chrono::seconds(1);
inline constexpr Duration kRetryMax = std::chrono::minutes(1);
// A target that has been failing for this long is reported as a finding.
inline constexpr Duration kFailureTimeout = std::chrono::minutes(2);
// A write that has not been applied within this time is retried.
inline constexpr Duration kWriteTimeout = std::chrono::seconds(2);

// The interval of heartbeats, and of the repeated alerts that Alertmanager needs.
inline constexpr Duration kBeatInterval = std::chrono::minutes(1);
// Alertmanager resolves an alert that isn't repeated within this time.
inline constexpr Duration kAlertTtl = std::chrono::hours(1);
inline constexpr Duration kTestAlertTtl = std::chrono::minutes(2);  // longer than the usual group_wait

// A node notifies targets of a loss of quorum once it has lasted this much longer than
// events::shortest_outage().
inline constexpr Duration kOutageMargin = std::chrono::seconds(3);
// A node waits this much longer for each reachable voter with a lower id, since that voter reports first.
inline constexpr Duration kOutageStagger = std::chrono::minutes(2);
// The leader waits this long for a reporting node to record the end of an outage, and then records it itself.
inline constexpr Duration kOutageRecordWait = std::chrono::seconds(3);
// It waits this long for the outage's event, and then sends notifications that link to no event.
inline constexpr Duration kOutageEventWait = std::chrono::seconds(15);
// A report from before a restart counts as at most this old, whatever the clock says.
inline constexpr Duration kReportAgeMax = std::chrono::days(365);

}  // namespace patronus::notify
