// Limits and times of notifications. Those of requests are in io/contract/cluster/notifications.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "core/base/time.h"

namespace patronus::notify {

inline constexpr Duration kTick = std::chrono::milliseconds(500);
// Events that follow each other within this time share a message.
inline constexpr Duration kGroupWait = std::chrono::seconds(2);
inline constexpr size_t kOutboxMax = 20;
// A webhook gets a request for each notification, unless its outbox has more than these.
inline constexpr size_t kSingleRequestsMax = 10;
// Of the events that have ended before a target heard of them, it gets only the latest.
inline constexpr size_t kMissedEventsMax = 100;
inline constexpr size_t kOutagesKept = 8;

inline constexpr Duration kDeliveryTimeout = std::chrono::seconds(20);
inline constexpr Duration kTestTimeout = std::chrono::seconds(8);  // less than patronusctl's timeout
inline constexpr size_t kTestsMax = 2;                             // at a time, on each node
inline constexpr Duration kRetryMin = std::chrono::seconds(1);
inline constexpr Duration kRetryMax = std::chrono::minutes(1);
// A target that fails for so long is a finding.
inline constexpr Duration kFailureTimeout = std::chrono::minutes(2);
// A write that has not been applied by then is repeated.
inline constexpr Duration kWriteTimeout = std::chrono::seconds(2);

// Between the calls of a heartbeat, and between the repeats that Alertmanager needs.
inline constexpr Duration kBeatInterval = std::chrono::minutes(1);
// Alertmanager resolves an alert that isn't repeated within this time.
inline constexpr Duration kAlertLife = std::chrono::hours(1);
inline constexpr Duration kTestAlertLife = std::chrono::minutes(2);  // longer than its usual group_wait

// A node reports a lost majority this much later than the history would record it.
inline constexpr Duration kOutageMargin = std::chrono::seconds(3);
// It waits so much longer for each voter with a lower id that it hears, since that voter reports first.
inline constexpr Duration kOutageStagger = std::chrono::minutes(2);
// The leader leaves so much time to the nodes that have reported an outage, before it records the end itself.
inline constexpr Duration kOutageRecordWait = std::chrono::seconds(3);
// A report from before a restart counts as at most this old, whatever the clock says.
inline constexpr Duration kReportAgeMax = std::chrono::days(365);

}  // namespace patronus::notify
