// Limits and intervals of the links between nodes.
#pragma once

#include "io/base/limits.h"

namespace patronus::limits {

// Peer links.
inline constexpr size_t kFrameBytesMax = 8 * kMiB;
inline constexpr size_t kVersionBytesMax = 64;
inline constexpr size_t kPeerOutputBytesMax = 64 * kMiB;  // a link with more unsent output is reset
inline constexpr size_t kPeerHeldBytesMax = kMiB;  // buffered from an incoming peer that isn't verified yet
inline constexpr Duration kRedialDelayMin = 50ms;
inline constexpr Duration kRedialDelayMax = 1s;
inline constexpr uint32_t kProbesMax = 8;            // dials that check whether a peer's process has ended
inline constexpr Duration kProbeInterval = 5ms;      // grows by this after each dial
inline constexpr Duration kUnreachedPatience = 5s;   // a peer that is unreachable for this long is logged
inline constexpr Duration kNamesakeDelayMax = 1min;  // between dials to another node with this node's id

// The nodes behind one DNS name.
inline constexpr Duration kNameInterval = 1s;       // between lookups while a node is missing
inline constexpr Duration kNameIntervalMax = 5s;    // that interval doubles up to this while nothing changes
inline constexpr Duration kNameIntervalIdle = 10s;  // between lookups while no node is missing
inline constexpr Duration kNamePatience = 10s;      // a lookup without a response for this long is logged
inline constexpr Duration kNameComplaintPause = 1min;  // before the same problem is logged again
// How long an address is kept after DNS last listed it: some servers return only a subset.
inline constexpr Duration kNameAddressKept = 30s;
inline constexpr Duration kNameRest = 1min;  // until this node's own or a duplicate address is dialled again
// An address that is silent for this long doesn't block bootstrap.
inline constexpr Duration kBootstrapPatience = 3s;

static_assert(kFrameBytesMax >= kAppendBytesMax + kEntryBytesMax + 64 * kKiB, "an append fits a frame");
static_assert(kPeerOutputBytesMax >= kInflightBytesMax + kFrameBytesMax);
static_assert(kBootstrapPatience > kDialTimeout, "an address was dialled before it counts as nobody's");
static_assert(kNameAddressKept > 2 * kNameIntervalIdle);
static_assert(kPeerOutputBytesMax >= kPendingWriteBytesMax + kEntryBytesMax + kInflightBytesMax,
              "a resend fits a link");

}  // namespace patronus::limits
