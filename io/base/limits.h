// Limits of the driver, HTTP connections, links between nodes, TLS and the command line. Those of other parts
// of io/ are in their folders.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

// Peer links.
inline constexpr size_t kFrameBytesMax = 8 * kMiB;
inline constexpr size_t kVersionBytesMax = 64;
inline constexpr size_t kPeerOutputBytesMax = 64 * kMiB;  // then the link is reset
inline constexpr size_t kPeerBufferKept = 64 * kKiB;      // memory that a link keeps between two writes
inline constexpr size_t kPeerHeldBytesMax = kMiB;         // from a caller that this node has not reached yet
inline constexpr Duration kDialTimeout = 2s;
inline constexpr Duration kHandshakeTimeout = 5s;
inline constexpr Duration kRedialDelayMin = 50ms;
inline constexpr Duration kRedialDelayMax = 1s;
inline constexpr uint32_t kProbesMax = 8;        // dials that check whether a peer's process has ended
inline constexpr Duration kProbeInterval = 5ms;  // grows by this after each dial
inline constexpr size_t kKnownNamesMax = 64;     // whose addresses are remembered
inline constexpr size_t kNoteFileBytesMax = 128 * kKiB;
inline constexpr Duration kKnownNamePatience = 100ms;  // then the remembered addresses are used
inline constexpr Duration kUnreachedPatience = 5s;     // then the log says why a peer isn't reached
inline constexpr Duration kPeerComplaintPause = 1min;  // before the log gets another reason
inline constexpr Duration kPeerComplaintKept = 10min;  // a problem that isn't seen for this long is over
inline constexpr size_t kPeerComplaintsMax = 64;       // about unknown nodes, within that time
inline constexpr Duration kNamesakeDelayMax = 1min;    // between dials to another node with this node's id

// The nodes behind one DNS name.
inline constexpr size_t kNameAddressesMax = 16;        // that are dialled: enough for two per node
inline constexpr size_t kNameRecordsMax = 256;         // that are read from one response
inline constexpr Duration kNameInterval = 1s;          // between lookups while a node is missing
inline constexpr Duration kNameIntervalMax = 5s;       // the same, doubled up to this while nothing changes
inline constexpr Duration kNameIntervalIdle = 10s;     // between lookups while no node is missing
inline constexpr Duration kNamePatience = 10s;         // then a missing response is logged
inline constexpr Duration kNameComplaintPause = 1min;  // before the same problem is logged again
inline constexpr Duration kNameAddressKept = 30s;  // after its last response: some servers return only a part
inline constexpr Duration kNameRest = 1min;  // until this node's own or a duplicate address is dialled again
inline constexpr Duration kBootstrapPatience = 3s;  // then a silent address doesn't block bootstrap

// File descriptors. The reserved ones are for the node's own files and for links to other nodes.
inline constexpr size_t kDescriptorsReserved = 320;
inline constexpr size_t kDescriptorsSpare = 16;  // with fewer left, /health/ready?verbose reports it

// Connections and streams of clients. Settings change the defaults.
inline constexpr size_t kHttpConnectionsDefault = 8'192;
inline constexpr size_t kRedisConnectionsDefault = 10'000;
inline constexpr size_t kGrpcConnectionsDefault = 10'000;
inline constexpr size_t kHttpStreamsDefault = 4'096;
inline constexpr size_t kGrpcStreamsDefault = 32'768;
inline constexpr size_t kClientLimitMin = 16;
inline constexpr size_t kClientLimitMax = 100'000;
// Beyond a limit of connections there is room for those whose client hasn't said yet who it is.
inline constexpr size_t kNewcomersShare = 16;
inline constexpr size_t kNewcomersMax = 512;
inline constexpr uint64_t kSocketWork = 200;                   // to write to one, besides the bytes
inline constexpr size_t kRedisInputBytesMax = 256 * kMiB;      // unfinished commands of all clients
inline constexpr size_t kRedisUnwrittenBytesMax = 128 * kMiB;  // replies that clients haven't read yet
inline constexpr Duration kShortageShown = 10s;  // after a client was disconnected to admit another one
inline constexpr size_t kProxyWeight = 8;  // a trusted proxy may have this many times a client's connections
// Connections with large input take turns (io/node/clients/large_inputs.h).
inline constexpr size_t kLargeInputBytes = kRedisCommandBytesMax + kMiB;
// So much is large once all input takes this part of the memory for clients, or kCrowdedInputBytesMax.
inline constexpr size_t kCrowdedInputBytes = 64 * kKiB;
inline constexpr size_t kCrowdedInputShare = 8;
inline constexpr size_t kCrowdedInputBytesMax = 32 * kMiB;
inline constexpr size_t kLargeInputsMax = 2;  // of one client, that are read at a time
inline constexpr Duration kLargeInputSilence = 1s;

// Of PATRONUS_MEMORY_LIMIT. They only catch a missing or wrong unit.
inline constexpr size_t kMemoryLimitMin = 64 * kMiB;
inline constexpr size_t kMemoryLimitMax = 16 * kMiB * kMiB;

// HTTP.
inline constexpr size_t kHttpTargetBytesMax = 8 * kKiB;
inline constexpr size_t kHttpHeaderBytesMax = 16 * kKiB;
inline constexpr size_t kHttpHeadersMax = 100;
inline constexpr size_t kHttpBodyBytesMax = 2 * kMiB + 64 * kKiB;  // the largest value fits in base64
inline constexpr size_t kHttpFileBytesMax = 8 * kMiB;              // of an import
inline constexpr size_t kHttpLongBodyBytesMax = kRedisRequestBytesMax + 64 * kKiB;  // has the largest value
inline constexpr size_t kJsonBytesReadPerWork = 2;
inline constexpr size_t kJsonBytesWrittenPerWork = 4;
inline constexpr size_t kHttpPipelineMax = 16;
inline constexpr size_t kHttpFlushesPerTurn = 1'024;      // pipelined responses in one turn of the event loop
inline constexpr size_t kSmallValueBytes = 2 * kKiB;      // a read of it never waits for a later turn
inline constexpr size_t kHttpInputBytesMax = 512 * kMiB;  // unfinished requests, in total
inline constexpr size_t kHttpReplayBytesMax = 64 * kMiB;  // requests that wait until this node has caught up
inline constexpr size_t kHttpUnwrittenBytesMax = 256 * kMiB;  // responses that clients haven't read yet
inline constexpr size_t kAcceptsPerTurn = 64;  // per event loop turn, so that new connections can't block it
inline constexpr Duration kHttpScanInterval = 250ms;     // precision of HTTP timeouts
inline constexpr Duration kRequestTimeoutDefault = 10s;  // then a write gets 504 and a read 503

// Writes that wait for room in their application's share.
inline constexpr size_t kWaitingWritesFactor = 4;  // times as many bytes as may be pending
inline constexpr size_t kWaitingWritesShare = 2;   // but at most this part of the memory for clients
inline constexpr int64_t kCommitTimeShare = 5;     // this part of the request timeout is left for the commit

// What load balancers say about their certificates, for /metrics.
inline constexpr size_t kBalancersMax = 16;
// After its last write; then it may have been removed, and must cause no alert. One that is only a spare
// isn't watched after that.
inline constexpr Duration kBalancerKept = 30 * 24h;

// Requests about one node that another one was asked (?node=ID).
inline constexpr size_t kRelayedBytesMax = kMiB + 64 * kKiB;  // a request or response between the nodes
inline constexpr size_t kRelayBacklogMax = 4 * kMiB;          // with more to send, a link takes none
inline constexpr size_t kRelaysBytesMax = 16 * kMiB;          // requests that wait for other nodes
inline constexpr size_t kRelaysServedMax = 1'024;             // that a node answers at a time
inline constexpr Duration kRelaySilenceMax =
    1s;  // then a node that the cluster doesn't hear isn't waited for

// Requests of a node to other servers.
inline constexpr size_t kWebThreads = 4;
inline constexpr size_t kWebRequestsMax = 128;  // that wait for a thread
inline constexpr size_t kWebAnswerBytesMax = 256 * kKiB;

// Streams: watches and WebSockets.
inline constexpr size_t kStreamUnwrittenMax = 64 * kKiB;  // a client with more unread bytes is sent nothing
inline constexpr size_t kStreamMessagesPerTurn = 64;      // from a gRPC client
inline constexpr size_t kWatchesMax = 50'000;             // of all streams
inline constexpr size_t kWatchesPerStream = 256;
inline constexpr size_t kWatchListBytesMax = 256 * kKiB;
inline constexpr size_t kWatchComparesPerTurn = 50'000;  // of changes and watches, when a client catches up
inline constexpr Duration kWatchProgressInterval = 5s;   // shorter than any proxy waits for a silent server
inline constexpr Duration kWatchRetry = 1s;              // after which a client reconnects
inline constexpr Duration kSocketCheckInterval = 5s;     // between pings and checks of the client's session
inline constexpr Duration kSocketSilenceMax = 20s;       // then a client that answers no ping is gone
inline constexpr Duration kSocketClosePatience = 2s;     // for the client's answer when a WebSocket is closed
inline constexpr Duration kSampleInterval = 1s;          // of /ws/metrics
inline constexpr size_t kSampledPathsMax = 4'096;        // in each of these intervals
inline constexpr size_t kEventRowsPerInterval = 8'192;   // with more sites and paths, searches are rarer
inline constexpr Duration kEventInterval = 250ms;        // between searches for new events
inline constexpr size_t kEventsKept = 4'096;             // for clients that read slowly or resume

// Clients that wait for a lock. A load balancer gives up after 12 s (deploy/haproxy), so each request ends
// before.
inline constexpr size_t kLockWaitsMax = 2'000;  // clients that wait through one node
inline constexpr Duration kLockWaitMax = 8s;
inline constexpr Duration kLockAnswerMargin = 2s;  // to take the lock at the end of the wait
inline constexpr Duration kLockPlaceRenewal = 2s;  // between requests to keep a place in the queue
static_assert(2 * kLockPlaceRenewal < std::chrono::milliseconds(kLockPlaceMs));

// Drain.
inline constexpr Duration kDrainTimeout = 15s;    // after the drain grace; then open requests are aborted
inline constexpr Duration kRemovedPatience = 2s;  // the same, on a node that was removed
inline constexpr Duration kDrainCheckpointPatience =
    kDrainTimeout / 8;  // after the drain grace; then a checkpoint isn't waited for
inline constexpr Duration kDrainCheck = 10ms;
inline constexpr Duration kDrainFirstRequest = 1s;  // to wait for a new connection's first request

// TLS.
inline constexpr size_t kTlsFileBytesMax = kMiB;           // a PEM file; CA bundles can be long
inline constexpr size_t kTlsChainBytesMax = 64 * kKiB;     // the peer's certificates
inline constexpr int kTlsChainDepthMax = 4;                // CAs between a certificate and its root
inline constexpr size_t kTlsHandshakesMax = 1'024;         // incoming streams with an unfinished handshake
inline constexpr size_t kTlsControlBytesMax = 256 * kKiB;  // handshakes, alerts etc. that aren't sent yet
inline constexpr size_t kTlsComplaintsMax = 64;            // different problems that are logged in a minute
inline constexpr size_t kTlsRevokedMax = 10'000;  // revoked certificates; about 50 bytes of the file each

// Event loop and log output.
inline constexpr Duration kWatchdogTimeout = 10s;      // without a turn of the event loop or counted work
inline constexpr Duration kCommitNoteInterval = 20ms;  // between writes of the commit note
inline constexpr Duration kTokenUsePrecision = 5min;   // of the time of a token's last use in the state
inline constexpr Duration kTokenUseRetry = 30s;
inline constexpr Duration kKeyCheckInterval = 500ms;  // between checks of the signing keys, on every node
inline constexpr size_t kLogQueueBytesMax = kMiB;     // unread lines; further ones are dropped
inline constexpr size_t kFailuresToldPerSecond = 10;  // failed or slow requests that are logged
inline constexpr Duration kSlowWrite = 1s;            // a write that took this long is logged
inline constexpr Duration kLogFlushPatience = 1s;     // to write the remaining lines when the process ends

// The operator's command line.
inline constexpr size_t kCtlAnswerBytesMax = 96 * kMiB;
inline constexpr size_t kStateFileBytesMax = 1'024 * kMiB;  // of state import
inline constexpr size_t kCtlPagesMax = 10'000;
inline constexpr Duration kCtlTimeoutMax = 10min;

static_assert(kFrameBytesMax >= kAppendBytesMax + kEntryBytesMax + 64 * kKiB, "an append fits a frame");
static_assert(kRelayBacklogMax >= 2 * kRelayedBytesMax && kRelayBacklogMax <= kInflightBytesMax,
              "relayed requests hold a link up no longer than entries do");
static_assert(kPeerOutputBytesMax >= kInflightBytesMax + kFrameBytesMax);
static_assert(kNameAddressesMax >= 2 * kMembersMax);
static_assert(kNameAddressesMax + kPeerTargetsMax + kMembersMax + 2 * kReplicasMax < kPeerConnectionsMax,
              "however many are dialled, others can come");
static_assert(kBootstrapPatience > kDialTimeout, "an address was dialled before it counts as nobody's");
static_assert(kNameAddressKept > 2 * kNameIntervalIdle);
static_assert(kPeerOutputBytesMax >= kPendingWriteBytesMax + kEntryBytesMax + kInflightBytesMax,
              "a resend fits a link");
static_assert(kTlsControlBytesMax >= kTlsChainBytesMax + 32 * kKiB, "a handshake with any chain fits");
static_assert(kTlsFileBytesMax >= 64 * kTlsRevokedMax, "a full list of revoked certificates can be read");
static_assert(2 * kHttpStreamsDefault <= kHttpConnectionsDefault, "streams leave connections for requests");
static_assert(kHttpStreamsDefault * kStreamUnwrittenMax <= kHttpUnwrittenBytesMax);
static_assert(kWatchListBytesMax >= kWatchesPerStream * (kKeyBytesMax + kNamespaceBytesMax + 64));
static_assert(kSocketSilenceMax > 3 * kSocketCheckInterval, "some pings were not answered");
static_assert(kDescriptorsReserved >= kPeerConnectionsMax + 128, "links and files fit what is reserved");

}  // namespace patronus::limits
