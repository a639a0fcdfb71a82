// Limits of invitations and load balancers. kBalancersMax is in io/base/limits.h.
#pragma once

#include <cstddef>

#include "io/contract/limits.h"

namespace patronus::limits {

// Invitations. A join is written again each time that another machine was faster, so at most count times.
inline constexpr size_t kJoinCountMax = 32;
inline constexpr Duration kJoinTokenLifeMin = 1s;
inline constexpr Duration kJoinTokenLifeMax = 7 * 24h;

// Enrolment.
inline constexpr size_t kBalancerCredentialBytesMin = 32;  // of its text
inline constexpr size_t kBalancerCredentialBytesMax = 128;
inline constexpr size_t kBalancerAddressBytesMax = 49;  // IPv6 with a prefix length
inline constexpr size_t kRemovedBalancersMax = 1'024;
inline constexpr Duration kRemovedBalancerKept = 400 * 24h;  // longer than its certificate lasts

// Reports and health checks.
inline constexpr Duration kBalancerReportInterval = 1s;
inline constexpr Duration kBalancerSilence = 6s;     // without a report; then it counts as down
inline constexpr Duration kBalancerCheckValid = 3s;  // how long a health check shows that HAProxy runs
inline constexpr Duration kBalancerGrace = 15s;      // to report first, or to follow a change
inline constexpr size_t kBalancerErrorBytesMax = 300;
static_assert(kBalancerSilence > kNodeReportInterval + 2 * kBalancerReportInterval,
              "a load balancer that only another node hears stays up");

// The shared certificate. With its key it fits into an ordinary request.
inline constexpr size_t kSharedChainBytesMax = 11 * kKiB;
inline constexpr size_t kSharedNamesMax = 100;
inline constexpr size_t kSharedKeyBytesMax = 4 * kKiB;  // RSA with 4,096 bits takes 3.2 KiB
static_assert(kSharedChainBytesMax + kSharedKeyBytesMax + kKiB <= kAccountBodyBytesMax);

// ACME. Let's Encrypt allows five failed validations of a name in an hour.
inline constexpr Duration kAcmeLockLife = 60s;
inline constexpr Duration kAcmeRetryMin = 2min;  // four times as long after each failure, up to
inline constexpr Duration kAcmeRetryMax = 4h;
inline constexpr size_t kAcmeErrorBytesMax = 600;
inline constexpr size_t kAcmeUrlBytesMax = 512;

}  // namespace patronus::limits
