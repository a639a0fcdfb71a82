// Limits of gRPC connections.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus::limits {

// Per connection.
inline constexpr uint32_t kGrpcCallsMax = 16'384;
inline constexpr size_t kGrpcHeaderBytesMax = 16 * kKiB;  // of a call, counted as in RFC 9113, section 6.5.2
inline constexpr size_t kGrpcMessageBytesMax = 2 * kMiB;
// Buffered input of one call.
inline constexpr size_t kGrpcCallInputMax = kGrpcMessageBytesMax + 64 * kKiB;
inline constexpr size_t kGrpcInputMax = 64 * kMiB;  // buffered input of all calls
inline constexpr size_t kGrpcCallBytes = kKiB;      // memory overhead that is counted for each call
// Burst of calls that a client may cancel before their response.
inline constexpr uint32_t kGrpcResetsAtOnce = kGrpcCallsMax;
inline constexpr Duration kGrpcResetInterval = 1ms;      // after that burst, one cancellation per interval
inline constexpr size_t kGrpcFramesQueuedMax = 4'096;    // above this many queued frames, reading pauses
inline constexpr size_t kGrpcUnwrittenMax = 256 * kKiB;  // bytes queued at the socket
// Requests in flight in one streaming call, such as lease renewals.
inline constexpr size_t kGrpcRequestsOfCallMax = 64;
inline constexpr Duration kGrpcGreetingTimeout = 10s;
inline constexpr Duration kGrpcTimeout = 30s;  // for the rest of a request, and for a client to read
// After the first GOAWAY, for calls that are already in flight.
inline constexpr Duration kGrpcFarewellDelay = 1s;
inline constexpr Duration kGrpcFarewellTimeout = 3s;  // for a client to read, after that GOAWAY
inline constexpr size_t kGrpcHealthWatchesMax = 2;    // few, because health watches need no token

// Of all connections together.
inline constexpr size_t kGrpcHeldInputMax = 256 * kMiB;
inline constexpr size_t kGrpcHeldOutputMax = 256 * kMiB;

}  // namespace patronus::limits
