// Limits of gRPC connections.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus::limits {

// Of one connection.
inline constexpr uint32_t kGrpcCallsMax = 16'384;
inline constexpr size_t kGrpcHeaderBytesMax = 16 * kKiB;  // of a call, counted as in RFC 9113, section 6.5.2
inline constexpr size_t kGrpcMessageBytesMax = 2 * kMiB;
inline constexpr size_t kGrpcCallInputMax =
    kGrpcMessageBytesMax + 64 * kKiB;                         // messages that aren't taken yet
inline constexpr size_t kGrpcInputMax = 64 * kMiB;            // the same, of all its calls
inline constexpr size_t kGrpcCallBytes = kKiB;                // what a call counts besides
inline constexpr uint32_t kGrpcResetsAtOnce = kGrpcCallsMax;  // unanswered calls that are cancelled,
inline constexpr Duration kGrpcResetInterval = 1ms;           // and then one in this time
inline constexpr size_t kGrpcFramesQueuedMax = 4'096;         // then nothing more is read
inline constexpr size_t kGrpcUnwrittenMax = 256 * kKiB;       // given to the socket
inline constexpr size_t kGrpcRequestsOfCallMax = 64;          // under way, such as renewals
inline constexpr Duration kGrpcGreetingTimeout = 10s;
inline constexpr Duration kGrpcTimeout = 30s;         // for the rest of a request, and for a client to read
inline constexpr Duration kGrpcFarewellDelay = 1s;    // for calls that cross the first GOAWAY
inline constexpr Duration kGrpcFarewellTimeout = 3s;  // for a client to read, after that GOAWAY
inline constexpr size_t kGrpcHealthWatchesMax = 2;    // they need no token

// Of all connections together.
inline constexpr size_t kGrpcHeldInputMax = 256 * kMiB;
inline constexpr size_t kGrpcHeldOutputMax = 256 * kMiB;

}  // namespace patronus::limits
