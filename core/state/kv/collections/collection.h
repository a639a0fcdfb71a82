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
inline constexpr size_t kElementNameBytesMax = 420;  // of a row
// From protocol::kLargeElements on. The largest value fits together with the name of its field.
inline constexpr size_t kNamedElementBytesMax = limits::kRedisValueBytesMax + 4 * limits::kKiB;
inline constexpr size_t kLargeElementBytesMax = kNamedElementBytesMax + 64;  // as it is stored

struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  friend auto operator<=>(const StreamId&, const StreamId&) = default;
};

inline constexpr int64_t kFieldTimeMax = 4 * limits::kStampMax;

struct Collection;

// KeyView::head, decoded.
struct CollectionHead {
  uint64_t id = 0;
  uint64_t size = 0;
  uint64_t bytes = 0;  // in the quota
  uint64_t added = 0;  // fields of a hash, or entries of a stream, since it was created; a string's length
  StreamId last = {};
  StreamId last_deleted = {};
  // Of a hash with fields that expire (field_ends.h).
  int64_t epoch_ms = 0;
  int64_t first_time_ms = 0;  // 0: none does

  // Whether a key of this type can have it in a cluster of this version.
  [[nodiscard]] bool suits(ValueType type, protocol::Version version) const {
    return id != 0 && (first_time_ms == 0 || (type == ValueType::kHash && version >= protocol::kFieldExpiry));
  }
  // Sets `first_time_ms`, and adds the index of the times to `bytes`.
  void note_field_times(const Collection& hash);
  // All fields expire so much later.
  void delay_fields(int64_t ms);

  [[nodiscard]] std::string encoded() const;
  // The id is 0 if the bytes are no head.
  [[nodiscard]] static CollectionHead of(std::string_view bytes);
  // The bytes must be a head, as those of any key in memory are.
  [[nodiscard]] static uint64_t id_of(std::string_view bytes);
};

// Copies are cheap.
struct Collection {
  // A field or member, with what belongs to it.
  struct Named {
    std::string_view name;
    std::string_view payload;
  };

  Tree rows;
  Tree by_score;  // of a sorted set: the keys are score and member. It follows from the rows
  Tree by_end;    // of a hash: the keys are time and row of the fields that expire. It follows from them too

  [[nodiscard]] size_t size() const { return rows.size(); }
  [[nodiscard]] bool empty() const { return rows.empty(); }
  [[nodiscard]] size_t cost() const {
    return rows.bytes() + by_score.bytes() + size() * kElementOverheadBytes;
  }

  [[nodiscard]] static Named named(const Tree::Entry& row);
  // In by_score.
  [[nodiscard]] static std::string score_key(std::string_view score, std::string_view member);
  [[nodiscard]] Tree::Value find(std::string_view name) const;
  // False, and nothing changes, if another name has the same row.
  [[nodiscard]] bool put(std::string_view name, std::string_view payload);
  bool erase(std::string_view name);
  // The row must exist.
  void erase_row(std::string_view row);
  // How many fields have this time or an earlier one.
  [[nodiscard]] size_t ended_by(int64_t time_ms) const;
  // Adds a row that was read. False if a collection of this type can't have it.
  [[nodiscard]] bool add_row(ValueType type, const Tree::Entry& row, protocol::Version version);

 private:
  // Keep by_end in step with the rows.
  void add_end(std::string_view row, std::string_view payload);
  void remove_end(std::string_view row);
};

// As Redis calls it.
[[nodiscard]] std::string_view type_name(ValueType type);
// Whether a cluster of this version can store such a value.
[[nodiscard]] bool version_has_type(protocol::Version version, ValueType type);
// A collection of another type ends with its last element.
[[nodiscard]] bool may_have_no_elements(ValueType type);

}  // namespace patronus
