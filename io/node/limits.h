// Limits of clients' connections, requests and streams.
#pragma once

#include "io/base/limits.h"

namespace patronus::limits {

// Above a connection limit, unauthenticated connections get extra slots: 1/kNewcomersShare of the limit, at
// most kNewcomersMax.
inline constexpr size_t kNewcomersShare = 16;
inline constexpr size_t kNewcomersMax = 512;
inline constexpr Duration kShortageShown = 10s;  // how long a reached limit is reported
inline constexpr size_t kProxyWeight = 8;  // a trusted proxy may have this many times a client's connections

// HTTP.
inline constexpr size_t kHttpPipelineMax = 16;
inline constexpr size_t kHttpFlushesPerTurn = 1'024;      // pipelined responses in one turn of the event loop
inline constexpr size_t kSmallValueBytes = 2 * kKiB;      // a read of such a value is never postponed
inline constexpr size_t kHttpReplayBytesMax = 64 * kMiB;  // requests that wait until this node has caught up

// Writes that are queued because their application's share is used up.
inline constexpr size_t kWaitingWritesFactor = 4;  // the queue holds this multiple of the pending write limit
inline constexpr size_t kWaitingWritesShare = 2;   // but at most 1/2 of the memory for clients
inline constexpr int64_t kCommitTimeShare = 5;     // 1/5 of the request timeout is left for the commit

// Requests that one node relays to another node (?node=ID).
inline constexpr size_t kRelayedBytesMax = kMiB + 64 * kKiB;  // a request or response between the nodes
// A link with a larger backlog accepts no relayed request.
inline constexpr size_t kRelayBacklogMax = 4 * kMiB;
inline constexpr size_t kRelaysServedMax = 1'024;  // relayed requests that a node serves at a time
inline constexpr Duration kRelaySilenceMax = 1s;   // after this time, stop waiting for a node that is offline

// Streams: watches and WebSockets.
inline constexpr size_t kStreamMessagesPerTurn = 64;  // from a gRPC client
inline constexpr Duration kSocketCheckInterval = 5s;  // between pings and checks of the client's session
// A client that answers no ping for this long is disconnected.
inline constexpr Duration kSocketSilenceMax = 20s;
inline constexpr Duration kSocketClosePatience = 2s;  // the timeout for the client's WebSocket close frame

// Records of tokens' use, and log output.
inline constexpr Duration kTokenUsePrecision = 5min;  // precision of a token's stored time of last use
inline constexpr Duration kTokenUseRetry = 30s;
inline constexpr size_t kFailuresToldPerSecond = 10;  // failed or slow requests that are logged
inline constexpr Duration kSlowWrite = 1s;            // a write that took this long is logged

static_assert(kRelayBacklogMax >= 2 * kRelayedBytesMax && kRelayBacklogMax <= kInflightBytesMax,
              "relayed requests hold a link up no longer than entries do");
static_assert(kSocketSilenceMax > 3 * kSocketCheckInterval, "some pings were not answered");

// 1/8 of the pending write limit is reserved for logins, lease renewals and administration.
inline constexpr size_t kReservedWritesShare = 8;

// The memory of an idle connection, measured with tests/e2e/cluster/test_counted_memory.py.
inline constexpr size_t kConnectionBytes = 4 * kKiB;
inline constexpr size_t kGrpcConnectionBytes = 32 * kKiB;
inline constexpr size_t kTlsConnectionBytes = 20 * kKiB;  // added for TLS
inline constexpr size_t kWaitingRequestBytes = 2 * kKiB;  // besides its target and its body
inline constexpr size_t kStreamBytes = kKiB;              // and as much for each prefix that it watches
// If the process uses more memory than its pools account for, connections are closed only if together they
// keep more than this.
inline constexpr size_t kKeptBytesSpared = 4 * kMiB;

}  // namespace patronus::limits
