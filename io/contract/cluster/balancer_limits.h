// Limits of invitations and load balancers. kBalancersMax is in io/base/limits.h.
#pragma once

#include <cstddef>

#include "io/contract/limits.h"

namespace patronus::limits {

// Join tokens. kJoinCountMax limits the machines per token. It also bounds the retries of a join, which is
// retried each time that another machine used the token first.
inline constexpr size_t kJoinCountMax = 32;
inline constexpr Duration kJoinTokenLifeMin = 1s;
inline constexpr Duration kJoinTokenLifeMax = 7 * 24h;
inline constexpr Duration kJoinCheckTimeout = 3s;  // of a connection that tests a firewall

// Enrolment.
inline constexpr size_t kBalancerCredentialBytesMin = 32;  // in encoded form
inline constexpr size_t kBalancerCredentialBytesMax = 128;
inline constexpr size_t kBalancerAddressBytesMax = 49;  // IPv6 with a prefix length
inline constexpr size_t kRemovedBalancersMax = 1'024;
inline constexpr Duration kRemovedBalancerKept = 400 * 24h;  // longer than its certificate lasts

// Reports and health checks.
inline constexpr Duration kBalancerReportInterval = 1s;
// A load balancer counts as down after this long without a report.
inline constexpr Duration kBalancerSilence = 6s;
inline constexpr Duration kBalancerCheckValid = 3s;  // how long a health check shows that HAProxy runs
inline constexpr Duration kBalancerGrace = 15s;      // time to send the first report, or to apply a change
inline constexpr size_t kBalancerErrorBytesMax = 300;
static_assert(kBalancerSilence > kNodeReportInterval + 2 * kBalancerReportInterval,
              "a load balancer that only another node hears stays up");

// Probes between load balancers.
inline constexpr size_t kBalancerPortsMax = 3;  // HTTPS, Redis and etcd
inline constexpr Duration kBalancerProbeInterval = 4s;
// A port must be closed this long to count; a restart is quicker.
inline constexpr Duration kBalancerClosedLasts = 10s;
inline constexpr Duration kBalancerAcceptDelay = 4s;  // until an accepted connection no longer shows as new
inline constexpr Duration kBalancerVrrpSilence = 15s;
inline constexpr Duration kBalancerYieldPause = 10min;
static_assert(kBalancerClosedLasts > 2 * kBalancerProbeInterval && kBalancerClosedLasts > kBalancerSilence &&
                  kBalancerVrrpSilence > kBalancerSilence + 2 * kBalancerProbeInterval,
              "a load balancer that has stopped counts as down, and not as blocked");
inline constexpr Duration kUnenrolledBalancerKept = 24h;  // counted from its last health check

// The certificate that all load balancers serve. The chain and the key together fit into an ordinary request.
inline constexpr size_t kSharedChainBytesMax = 11 * kKiB;
inline constexpr size_t kSharedNamesMax = 100;
inline constexpr size_t kSharedKeyBytesMax = 4 * kKiB;  // RSA with 4,096 bits takes 3.2 KiB
static_assert(kSharedChainBytesMax + kSharedKeyBytesMax + kKiB <= kAccountBodyBytesMax);

// ACME. Let's Encrypt allows five failed validations of a name in an hour.
inline constexpr Duration kAcmeLockLife = 60s;
inline constexpr Duration kAcmeRetryMin = 2min;  // the delay quadruples after each failure
inline constexpr Duration kAcmeRetryMax = 4h;
inline constexpr size_t kAcmeErrorBytesMax = 600;
inline constexpr size_t kAcmeUrlBytesMax = 512;
// A renewal drops a name of the current certificate only after this many consecutive failures.
inline constexpr uint32_t kAcmeFailuresBeforeOmitting = 3;
inline constexpr size_t kAcmeDnsSettingsMax = 20;
inline constexpr size_t kAcmeDnsResolversMax = 4;
inline constexpr size_t kAcmeSecretsBytesMax = 4 * kKiB;  // the DNS settings and the binding's key together

}  // namespace patronus::limits
