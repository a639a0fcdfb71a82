// The canonical form of the replicated state outside memory: rows, each with a key and a value, ordered by
// key. The checkpoint store and snapshots consist of them. The same state gives the same rows on every node.
//
// The first byte of a row's key is its kind. Each kind belongs to one table of one component. Each
// component's encoding (*_rows.cpp) says what its rows contain.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace patronus {

// The numbers are permanent. A new kind takes the next one, whichever component it belongs to.
enum class RowKind : uint8_t {
  kStoredResponse = 1,  // by the index at which it was stored, which is also the order in which they expire
  kSigningKeys = 2,
  kSession = 3,
  kUser = 4,
  kWindow = 5,  // deduplication window of a data directory
  kLeaderCounts = 6,
  kLeader = 7,
  kKey = 8,
  kWanted = 9,  // nodes, by their id
  kLeaving = 10,
  kRemoved = 11,
  kRebuild = 12,
  kFormer = 13,    // former clusters
  kProtocol = 14,  // the cluster's version
  kRestore = 15,
  kStagedPiece = 16,  // by its number
  kSite = 17,
  kPolicy = 18,
  kEndpointState = 19,   // by its site and address
  kPathState = 20,       // by the four parts of its path
  kAudit = 21,           // by the index of the entry
  kCompacted = 22,       // the revision up to which the change log is compacted
  kChange = 23,          // of a key, by revision and number; only in version 1
  kLongKey = 24,         // by its namespace and a hash
  kHistory = 25,         // several changes of a namespace, by a number
  kReplica = 26,         // by its id
  kSelection = 27,       // of a path, by the policy's id, and the source's if it is from a tag
  kElement = 28,         // by the id of its collection, and its name
  kStagedRequest = 29,   // by its id
  kRequestPiece = 30,    // by that id, and its number
  kSiteAgent = 31,       // by the site's id
  kSiteInvitation = 32,  // by its id
  kPairRoutes = 33,      // by the ids of the policy and the source site
};

// The kinds of rows that every node copies to the dashboard's database (core/node/database_copy.h). It also
// copies some keys (core/state/kv/access_keys.h).
constexpr bool is_projected(RowKind kind) {
  switch (kind) {
    case RowKind::kSigningKeys:
    case RowKind::kUser:
    case RowKind::kProtocol:
    case RowKind::kSite:
    case RowKind::kPolicy:
    case RowKind::kEndpointState:
    case RowKind::kPathState:
    case RowKind::kAudit:
      return true;
    default:
      return false;
  }
}
inline bool is_projected(std::string_view key) { return is_projected(static_cast<RowKind>(key.front())); }

// A value's bytes are `head`, then `tail`. Large content is in `tail`, which is shared with the state, not
// copied.
struct RowValue {
  std::string head;
  Blob tail;

  size_t size() const { return head.size() + tail.size(); }
  std::string text() const { return head + std::string(tail.view()); }
};

struct Row {
  std::string key;                // 1 to kRowKeyBytesMax bytes
  std::optional<RowValue> value;  // nullopt: the row was deleted
};

using RowVisitor = std::function<void(std::string_view key, const RowValue& value)>;

// How many rows and bytes to take at a time. Taking ends once either is used up, so at least one row is
// taken.
struct RowBudget {
  size_t rows = 0;
  size_t bytes = 0;

  bool spent() const { return rows == 0 || bytes == 0; }
  void charge(const Row& row) {
    --rows;
    const size_t size = row.key.size() + (row.value ? row.value->size() : 0);
    bytes -= std::min(bytes, size);
  }
};

// Begins a row's key: its kind, then what the component adds. Numbers are big-endian, so that rows are in
// numerical order.
inline std::string row_key(RowKind kind, std::string_view rest = {}) {
  std::string key(1, static_cast<char>(kind));
  key += rest;
  return key;
}
inline std::string row_name(uint64_t number) {
  std::string name;
  for (int shift = 56; shift >= 0; shift -= 8) name.push_back(static_cast<char>((number >> shift) & 0xff));
  return name;
}
inline std::string row_key(RowKind kind, uint64_t number) {
  std::string key(9, static_cast<char>(kind));
  for (size_t place = 8; place > 0; --place, number >>= 8) key[place] = static_cast<char>(number & 0xff);
  return key;
}
// The number in such a key; nullopt if the key has none.
inline std::optional<uint64_t> row_number(std::string_view key) {
  if (key.size() != 9) return std::nullopt;
  uint64_t number = 0;
  for (const char c : key.substr(1)) number = (number << 8) | static_cast<unsigned char>(c);
  return number;
}

}  // namespace patronus
