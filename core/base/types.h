// The core's ids and counters are separate types, so that a term can't be passed as an index.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace patronus {

// An unsigned counter. It can be compared and incremented, and has no implicit conversions.
template <typename Tag>
struct Counter {
  uint64_t value = 0;

  constexpr Counter() = default;
  explicit constexpr Counter(uint64_t v) : value(v) {}

  friend constexpr auto operator<=>(const Counter&, const Counter&) = default;
  constexpr Counter next() const { return Counter{value + 1}; }
  constexpr Counter prev() const { return Counter{value == 0 ? 0 : value - 1}; }
  explicit constexpr operator bool() const { return value != 0; }
};

using Term = Counter<struct TermTag>;          // Raft's term; 0 before the first
using Index = Counter<struct IndexTag>;        // position in the log, from 1; also the revision of the state
using PersistId = Counter<struct PersistTag>;  // a write to the log on disk, in order; 0: none
using RequestId = Counter<struct RequestTag>;  // a client's request to this node
using Incarnation = Counter<struct IncarnationTag>;  // random id of a data directory, created once; never 0
using Round = Counter<struct RoundTag>;              // a leader's round of heartbeats, for read index

// A node's id, from PATRONUS_NODE_ID: 1 to kNodeIdBytesMax characters of [A-Za-z0-9._-]. Never an address.
using NodeId = std::string;
// What a certificate that all replicas share names instead of an id. No node can have it.
inline constexpr std::string_view kAnyReplica = "*";

// Identifies a cluster forever. All zero if the node belongs to none yet.
struct ClusterId {
  std::array<uint64_t, 2> words{};

  friend constexpr auto operator<=>(const ClusterId&, const ClusterId&) = default;
  explicit constexpr operator bool() const { return words[0] != 0 || words[1] != 0; }
  void serialize(auto& ar) {
    ar(words[0]);
    ar(words[1]);
  }
  // As 32 hexadecimal digits.
  std::string hex() const;
};

std::string to_hex(uint64_t value);

// True if the text has no characters but ASCII letters, digits and `others`.
bool is_alphanumeric(std::string_view text, std::string_view others);
// True if the text has an ASCII control character.
bool has_control_character(std::string_view text);

// True if the text is a valid NodeId.
bool is_node_id(const std::string& text);

}  // namespace patronus
