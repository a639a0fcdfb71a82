// Limits that several layers of io/ share. A limit of one subject belongs in the limits.h of its folder.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

// Peer links.
inline constexpr size_t kPeerBufferKept = 64 * kKiB;  // memory that a link keeps between two writes
inline constexpr Duration kDialTimeout = 2s;
inline constexpr Duration kHandshakeTimeout = 5s;
inline constexpr Duration kPeerComplaintPause = 1min;  // before the log gets another reason
inline constexpr Duration kPeerComplaintKept = 10min;  // a problem that isn't seen for this long is over
inline constexpr size_t kPeerComplaintsMax = 64;       // about unknown nodes, within that time

// The nodes behind one DNS name.
inline constexpr size_t kNameAddressesMax = 16;  // that are dialled: enough for two per node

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
inline constexpr uint64_t kSocketWork = 200;                   // to write to one, besides the bytes
inline constexpr size_t kRedisInputBytesMax = 256 * kMiB;      // unfinished commands of all clients
inline constexpr size_t kRedisUnwrittenBytesMax = 128 * kMiB;  // replies that clients haven't read yet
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
inline constexpr size_t kHttpInputBytesMax = 512 * kMiB;      // unfinished requests, in total
inline constexpr size_t kHttpUnwrittenBytesMax = 256 * kMiB;  // responses that clients haven't read yet
inline constexpr Duration kHttpScanInterval = 250ms;          // precision of HTTP timeouts
inline constexpr Duration kRequestTimeoutDefault = 10s;       // then a write gets 504 and a read 503

// What load balancers say about their certificates, for /metrics.
inline constexpr size_t kBalancersMax = 16;
// After its last write; then it may have been removed, and must cause no alert. One that is only a spare
// isn't watched after that.
inline constexpr Duration kBalancerKept = 30 * 24h;

// Requests about one node that another one was asked (?node=ID).
inline constexpr size_t kRelaysBytesMax = 16 * kMiB;  // requests that wait for other nodes

// Streams: watches and WebSockets.
inline constexpr size_t kStreamUnwrittenMax = 64 * kKiB;  // a client with more unread bytes is sent nothing
inline constexpr size_t kWatchesMax = 50'000;             // of all streams
inline constexpr size_t kWatchesPerStream = 256;
inline constexpr size_t kWatchListBytesMax = 256 * kKiB;
inline constexpr size_t kWatchComparesPerTurn = 50'000;  // of changes and watches, when a client catches up
inline constexpr Duration kWatchProgressInterval = 5s;   // shorter than any proxy waits for a silent server
inline constexpr Duration kWatchRetry = 1s;              // after which a client reconnects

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
inline constexpr size_t kTlsFileBytesMax = kMiB;  // a PEM file; CA bundles can be long
inline constexpr size_t kTlsRevokedMax = 10'000;  // revoked certificates; about 50 bytes of the file each

// Event loop and log output.
inline constexpr Duration kKeyCheckInterval = 500ms;  // between checks of the signing keys, on every node

// The operator's command line.
inline constexpr size_t kCtlAnswerBytesMax = 96 * kMiB;

static_assert(kNameAddressesMax >= 2 * kMembersMax);
static_assert(kNameAddressesMax + kPeerTargetsMax + kMembersMax + 2 * kReplicasMax < kPeerConnectionsMax,
              "however many are dialled, others can come");
static_assert(kTlsFileBytesMax >= 64 * kTlsRevokedMax, "a full list of revoked certificates can be read");
static_assert(2 * kHttpStreamsDefault <= kHttpConnectionsDefault, "streams leave connections for requests");
static_assert(kHttpStreamsDefault * kStreamUnwrittenMax <= kHttpUnwrittenBytesMax);
static_assert(kWatchListBytesMax >= kWatchesPerStream * (kKeyBytesMax + kNamespaceBytesMax + 64));
static_assert(kDescriptorsReserved >= kPeerConnectionsMax + 128, "links and files fit what is reserved");

}  // namespace patronus::limits
