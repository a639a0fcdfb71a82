// The datagrams with which nodes measure the lines of sites. No sockets, no clock. All datagrams of one kind
// have the same size; numbers are little-endian:
//
//   magic 4 | version 1 | kind 1 | length of the site's id 1 | 0 | site's id 32, padded with zeros |
//   nonce 16 | sequence 8 | stamp 8 | fields of the kind | code 16
//
//   probe        88 bytes, from a node to a site's responder, or forwarded to it by another site's
//   answer       88 bytes, back: repeats the probe's fields
//   path probe  305 bytes, from a node to the first site: length of an address 1 |
//               address of the second site 128, padded with zeros | a probe for that site; only this probe
//               is forwarded
//   path answer 181 bytes, back: outcome 1 | microseconds 4 | the second site's answer, or zeros
//   peer probe   88 bytes, from a site's agent to another site. It has the id of the site that asks, and is
//               made with peer_key() in place of a site's key
//   peer answer  88 bytes, back: repeats the probe's fields
//
// The code is the first half of an HMAC-SHA256 with the site's key, over a label for the kind and all bytes
// before the code. So a probe can't be sent back as an answer, and an answer of one site can't pass for
// another's. The sender gives each probe an unpredictable nonce and accepts one answer for it. An answer is
// never longer than its probe, so a responder can't amplify an attack. The first site can't forge answers of
// the second, and no site has another site's key.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/state/sdwan/limits.h"
#include "io/protocols/auth/hmac.h"

namespace patronus::probe {

inline constexpr size_t kNonceBytes = 16;
inline constexpr size_t kCodeBytes = 16;
inline constexpr size_t kKeyBytes = 32;
inline constexpr size_t kHeadBytes = 8 + limits::kTableIdBytesMax + kNonceBytes + 16;
inline constexpr size_t kProbeBytes = kHeadBytes + kCodeBytes;
inline constexpr size_t kPathProbeBytes =
    kHeadBytes + 1 + limits::kEndpointAddressBytesMax + kProbeBytes + kCodeBytes;
inline constexpr size_t kPathAnswerBytes = kHeadBytes + 5 + kProbeBytes + kCodeBytes;
static_assert(kPathAnswerBytes <= kPathProbeBytes, "no amplification");
static_assert(kProbeBytes == 88 && kPathProbeBytes == 305 && kPathAnswerBytes == 181);

enum class Kind : uint8_t {
  kProbe = 1,
  kAnswer = 2,
  kPathProbe = 3,
  kPathAnswer = 4,
  kPeerProbe = 5,
  kPeerAnswer = 6
};

using Nonce = std::array<char, kNonceBytes>;

// The start of every datagram. An answer repeats its probe's, except for the kind.
struct Head {
  Kind kind = Kind::kProbe;
  std::string site;  // the site whose key was used; in peer probes and their answers, the site that asks
  Nonce nonce{};
  uint64_t sequence = 0;
  uint64_t stamp = 0;  // set by the sender; has no meaning for others

  friend bool operator==(const Head&, const Head&) = default;
};

struct PathProbe {
  std::string address;  // of the second site
  std::string probe;    // to forward to it
};

enum class PathOutcome : uint8_t {
  kAnswered = 1,
  kTimedOut = 2,   // no answer within kForwardTimeout
  kNoAddress = 3,  // the second site's address can't be resolved or reached
  kNoRoom = 4,     // too many probes are pending: nothing was measured
};
struct PathAnswer {
  PathOutcome outcome = PathOutcome::kTimedOut;
  uint32_t rtt_us = 0;  // by the first site's clock; 0 unless answered
  std::string answer;   // the second site's, unchecked; empty unless answered
};

// nullopt unless the datagram's layout and size match one of the kinds. Doesn't check who made it.
[[nodiscard]] std::optional<Head> read_head(std::string_view datagram);

// Whether the code is right for this kind and key. `datagram` must have passed read_head().
[[nodiscard]] bool is_authentic(std::string_view datagram, std::string_view key, auth::HmacSha256& hmac);

// The fields of a path probe or path answer, after is_authentic(); nullopt if they are malformed.
[[nodiscard]] std::optional<PathProbe> read_path_probe(std::string_view datagram);
[[nodiscard]] std::optional<PathAnswer> read_path_answer(std::string_view datagram);

// These set `head.kind`. Addresses and answers must fit; the caller checks that.
[[nodiscard]] std::string make_probe(Head head, std::string_view key, auth::HmacSha256& hmac);
[[nodiscard]] std::string make_answer(Head head, std::string_view key, auth::HmacSha256& hmac);
[[nodiscard]] std::string make_peer_probe(Head head, std::string_view key, auth::HmacSha256& hmac);
[[nodiscard]] std::string make_peer_answer(Head head, std::string_view key, auth::HmacSha256& hmac);
[[nodiscard]] std::string make_path_probe(Head head, const PathProbe& path, std::string_view key,
                                          auth::HmacSha256& hmac);
[[nodiscard]] std::string make_path_answer(Head head, const PathAnswer& answer, std::string_view key,
                                           auth::HmacSha256& hmac);

}  // namespace patronus::probe
