// Limits of clients' connections, requests and streams.
#pragma once

#include "io/base/limits.h"

namespace patronus::limits {

// Beyond a limit of connections there is room for those whose client hasn't said yet who it is.
inline constexpr size_t kNewcomersShare = 16;
inline constexpr size_t kNewcomersMax = 512;
inline constexpr Duration kShortageShown = 10s;  // after a client was disconnected to admit another one
inline constexpr size_t kProxyWeight = 8;  // a trusted proxy may have this many times a client's connections

// HTTP.
inline constexpr size_t kHttpPipelineMax = 16;
inline constexpr size_t kHttpFlushesPerTurn = 1'024;      // pipelined responses in one turn of the event loop
inline constexpr size_t kSmallValueBytes = 2 * kKiB;      // a read of it never waits for a later turn
inline constexpr size_t kHttpReplayBytesMax = 64 * kMiB;  // requests that wait until this node has caught up

// Writes that wait for room in their application's share.
inline constexpr size_t kWaitingWritesFactor = 4;  // times as many bytes as may be pending
inline constexpr size_t kWaitingWritesShare = 2;   // but at most this part of the memory for clients
inline constexpr int64_t kCommitTimeShare = 5;     // this part of the request timeout is left for the commit

// Requests about one node that another one was asked (?node=ID).
inline constexpr size_t kRelayedBytesMax = kMiB + 64 * kKiB;  // a request or response between the nodes
inline constexpr size_t kRelayBacklogMax = 4 * kMiB;          // with more to send, a link takes none
inline constexpr size_t kRelaysServedMax = 1'024;             // that a node answers at a time
inline constexpr Duration kRelaySilenceMax =
    1s;  // then a node that the cluster doesn't hear isn't waited for

// Streams: watches and WebSockets.
inline constexpr size_t kStreamMessagesPerTurn = 64;  // from a gRPC client
inline constexpr Duration kSocketCheckInterval = 5s;  // between pings and checks of the client's session
inline constexpr Duration kSocketSilenceMax = 20s;    // then a client that answers no ping is gone
inline constexpr Duration kSocketClosePatience = 2s;  // for the client's answer when a WebSocket is closed

// Records of tokens' use, and log output.
inline constexpr Duration kTokenUsePrecision = 5min;  // of the time of a token's last use in the state
inline constexpr Duration kTokenUseRetry = 30s;
inline constexpr size_t kFailuresToldPerSecond = 10;  // failed or slow requests that are logged
inline constexpr Duration kSlowWrite = 1s;            // a write that took this long is logged

static_assert(kRelayBacklogMax >= 2 * kRelayedBytesMax && kRelayBacklogMax <= kInflightBytesMax,
              "relayed requests hold a link up no longer than entries do");
static_assert(kSocketSilenceMax > 3 * kSocketCheckInterval, "some pings were not answered");

// Applications leave this part of the pending writes to logins, renewals and administration.
inline constexpr size_t kReservedWritesShare = 8;

// What an idle connection takes, measured with tests/e2e/cluster/test_counted_memory.py.
inline constexpr size_t kConnectionBytes = 4 * kKiB;
inline constexpr size_t kGrpcConnectionBytes = 32 * kKiB;
inline constexpr size_t kTlsConnectionBytes = 20 * kKiB;  // in addition
inline constexpr size_t kWaitingRequestBytes = 2 * kKiB;  // besides its target and its body
inline constexpr size_t kStreamBytes = kKiB;              // and as much for each prefix that it watches
// Memory that no pool explains costs no client a connection while all connections keep less.
inline constexpr size_t kKeptBytesSpared = 4 * kMiB;

}  // namespace patronus::limits
