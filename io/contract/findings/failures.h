// Failures that only the affected node can see, and therefore puts into its report: repeated crashes, and
// errors that last.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "io/contract/cluster/report.h"

namespace patronus::findings {

// The codes of NodeReport::errors, which are also the codes of their findings. failures.cpp has the remedies.
inline constexpr std::string_view kListenerFailed = "listener_failed";
inline constexpr std::string_view kCertificateRejected = "certificate_rejected";
inline constexpr std::string_view kCertificateRevoked = "certificate_revoked";
inline constexpr std::string_view kRevocationsRejected = "revocations_rejected";
inline constexpr std::string_view kAuthorityStalled = "authority_stalled";
inline constexpr std::string_view kPeersUnresolved = "peers_unresolved";
inline constexpr std::string_view kCheckpointFailing = "checkpoint_failing";
inline constexpr std::string_view kSnapshotFailing = "snapshot_failing";
inline constexpr std::string_view kHistoryFailing = "history_failing";

// Decides whether a running node keeps crashing. `starts_ms` has the times of its starts since its last
// planned stop, oldest first, so each start but the first has followed a crash. Times are in Unix ms.
// Returns nullopt unless the node has restarted three times, at most an hour apart, and also once it has
// stayed up three times as long as between its last restarts.
[[nodiscard]] std::optional<contract::Restarts> repeated_restarts(std::span<const int64_t> starts_ms,
                                                                  int64_t now_ms);

}  // namespace patronus::findings
