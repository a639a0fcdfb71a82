// The value of a key that is a hash, set, list, sorted set or stream. The key has only a head, which names
// the collection by an id. Each element is a row under that id (elements.h):
//
//   type         name of the row                    value
//   hash         of the field                       the order in which it was added, and its value (also
//                                                   when it expires: field_ends.h)
//   set          of the member                      nothing
//   sorted set   of the member                      the score
//   list         a position (redis/values.h)        the element
//   stream       the entry's id                     its fields and values
//   long string  a part's number (long_string.h)    its bytes
//
// The row name of a field or member begins with four bytes of its hash, so that a scan can continue from a
// number on any node. One that is too long for LMDB is cut and ends with more of the hash; the row's value
// then begins with all of it. A large element takes several rows (element_parts.h).
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/kv/collections/tree.h"
#include "core/state/kv/item.h"

namespace patronus {

// What an element counts in the quota besides its bytes.
inline constexpr size_t kElementOverheadBytes = 32;
inline constexpr size_t kElementHashBytes = 4;
inline constexpr size_t kScoreBytes = 8;
inline constexpr size_t kElementNameBytesMax = 420;  // the longest row name
// The size limit of an element from protocol::kLargeElements on. It allows the largest value plus its field's
// name.
inline constexpr size_t kNamedElementBytesMax = limits::kRedisValueBytesMax + 4 * limits::kKiB;
inline constexpr size_t kLargeElementBytesMax = kNamedElementBytesMax + 64;  // including its encoding

struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  friend auto operator<=>(const StreamId&, const StreamId&) = default;
};

inline constexpr int64_t kFieldTimeMax = 4 * limits::kStampMax;

struct Collection;

// The metadata that a collection's key stores instead of a value (KeyView::head, decoded).
struct CollectionHead {
  uint64_t id = 0;
  uint64_t size = 0;
  uint64_t bytes = 0;  // what the elements count in the quota
  // The number of hash fields or stream entries that were ever added. For a long string: its length.
  uint64_t added = 0;
  StreamId last = {};
  StreamId last_deleted = {};
  // Only for a hash with fields that expire. Their expiry times are relative to `epoch_ms` (field_ends.h).
  int64_t epoch_ms = 0;
  int64_t first_time_ms = 0;  // the earliest expiry time; 0: no field expires

  // True if this head is valid for a key of this type in a cluster of this version.
  [[nodiscard]] bool suits(ValueType type, protocol::Version version) const {
    return id != 0 && (first_time_ms == 0 || (type == ValueType::kHash && version >= protocol::kFieldExpiry));
  }
  // Sets `first_time_ms` from the hash, and adds the size of its expiry index to `bytes`.
  void note_field_times(const Collection& hash);
  // Postpones the expiry of all fields by `ms`.
  void delay_fields(int64_t ms);

  [[nodiscard]] std::string encoded() const;
  // Decodes a head. The id is 0 if the bytes are not a valid head.
  [[nodiscard]] static CollectionHead of(std::string_view bytes);
  // Decodes only the id, without validation. The heads of all keys in memory are valid.
  [[nodiscard]] static uint64_t id_of(std::string_view bytes);
};

// The elements of one collection. Copies are cheap, since they share their tree nodes.
struct Collection {
  // A field or member. Its payload is the field's encoded value, or the member's score.
  struct Named {
    std::string_view name;
    std::string_view payload;
  };

  Tree rows;
  Tree by_score;  // index of a sorted set, derived from the rows; its keys are score + member
  Tree by_end;    // index of a hash's expiring fields; its keys are expiry time + row name

  [[nodiscard]] size_t size() const { return rows.size(); }
  [[nodiscard]] bool empty() const { return rows.empty(); }
  [[nodiscard]] size_t cost() const {
    return rows.bytes() + by_score.bytes() + size() * kElementOverheadBytes;
  }

  [[nodiscard]] static Named named(const Tree::Entry& row);
  // The key of a member in `by_score`.
  [[nodiscard]] static std::string score_key(std::string_view score, std::string_view member);
  [[nodiscard]] Tree::Value find(std::string_view name) const;
  // Returns false and changes nothing if another long name has the same row name (a hash collision).
  [[nodiscard]] bool put(std::string_view name, std::string_view payload);
  bool erase(std::string_view name);
  // The row must exist.
  void erase_row(std::string_view row);
  // The number of fields that expire at or before `time_ms`, which is relative to the head's epoch.
  [[nodiscard]] size_t ended_by(int64_t time_ms) const;
  // Adds a row from a checkpoint, snapshot or dump. Returns false if it is invalid for this type.
  [[nodiscard]] bool add_row(ValueType type, const Tree::Entry& row, protocol::Version version);

 private:
  // Keep by_end in step with the rows.
  void add_end(std::string_view row, std::string_view payload);
  void remove_end(std::string_view row);
};

// The name that the Redis command TYPE returns.
[[nodiscard]] std::string_view type_name(ValueType type);
// Whether a cluster of this version can store such a value.
[[nodiscard]] bool version_has_type(protocol::Version version, ValueType type);
// True if the key may exist without elements. Other collections are deleted with their last element.
[[nodiscard]] bool may_have_no_elements(ValueType type);

}  // namespace patronus
