// Limits of the event loop, its sockets and its threads.
#pragma once

#include "io/base/limits.h"
#include "io/protocols/tls/limits.h"

namespace patronus::limits {

// Names of peers.
inline constexpr size_t kKnownNamesMax = 64;  // DNS names whose addresses are remembered
inline constexpr size_t kNoteFileBytesMax = 128 * kKiB;
inline constexpr Duration kKnownNameTimeout = 100ms;  // after this time, the remembered addresses are used
inline constexpr size_t kNameRecordsMax = 256;        // addresses that are read from one DNS response

// Listeners.
inline constexpr size_t kAcceptsPerTurn = 64;  // per event loop turn, so that new connections can't block it

// Requests of a node to other servers.
inline constexpr size_t kWebThreads = 4;
inline constexpr size_t kWebRequestsMax = 128;  // requests that wait for a thread
inline constexpr size_t kWebAnswerBytesMax = 256 * kKiB;

// TLS.
inline constexpr size_t kTlsHandshakesMax = 1'024;         // incoming streams with an unfinished handshake
inline constexpr size_t kTlsControlBytesMax = 256 * kKiB;  // handshakes, alerts etc. that aren't sent yet

// Event loop and log output.
inline constexpr Duration kWatchdogTimeout = 10s;      // without a turn of the event loop or counted work
inline constexpr Duration kCommitNoteInterval = 20ms;  // between writes of the commit note
inline constexpr size_t kLogQueueBytesMax = kMiB;      // unread lines; further ones are dropped
inline constexpr Duration kLogFlushPatience = 1s;      // to write the remaining lines when the process ends

static_assert(kTlsControlBytesMax >= kTlsChainBytesMax + 32 * kKiB, "a handshake with any chain fits");

}  // namespace patronus::limits
