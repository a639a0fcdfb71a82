// Reads keys of any type from a side, large ones in pieces.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "core/state/kv/item.h"
#include "io/programs/patronusctl/migration/redis/side.h"
#include "io/programs/patronusctl/migration/redis/stream_groups.h"

namespace patronus::ctl::moving {

// Milliseconds of this machine's steady clock, so that the clocks of the two sides needn't agree.
[[nodiscard]] int64_t steady_ms();

// When a key expires, as far as a request can tell.
struct Expiry {
  int64_t earliest_ms = 0;
  int64_t latest_ms = 0;
};

// A key, and how far it was read.
class Reading {
 public:
  // Sets the types, sizes and expiries.
  [[nodiscard]] static std::vector<Reading> look_up(Side& side, std::span<const std::string> keys);
  // The end of the keys from `first` on that are small enough to be read together; at least one.
  [[nodiscard]] static size_t group_end(std::span<const Reading> all, size_t first);
  // Reads the next piece of each that has one, and calls `take` with its position. False if none had one.
  // A field of a hash that expires has a third word: its Expiry::latest_ms.
  static bool read_pieces(Side& side, std::span<Reading> group,
                          const std::function<void(size_t position, std::vector<Element>&& piece)>& take);
  // Reads all their pieces.
  static void read_to_end(Side& side, std::span<Reading> all,
                          const std::function<void(size_t position, std::vector<Element>&& piece)>& take);

  // Of a stream, only the consumer groups will be read.
  void skip_entries();

  [[nodiscard]] bool is_read_in_ranges() const;  // a string that is too large for one reply
  [[nodiscard]] bool has_more() const { return exists && fault.empty() && !is_complete_; }
  // Of the type and all that was read. It doesn't depend on the pieces, or on an order that has no meaning.
  [[nodiscard]] uint64_t digest() const;
  // The same without the fields that expire.
  [[nodiscard]] uint64_t lasting_digest() const;
  // Of what can change in a stream without a notification: its last id and its consumer groups.
  [[nodiscard]] uint64_t group_digest() const;
  // When the key or the first of its fields expires.
  [[nodiscard]] std::optional<Expiry> first_expiry() const;
  // When the key expires, or vanishes with the last of its fields.
  [[nodiscard]] std::optional<Expiry> last_expiry() const;

  std::string key;
  bool exists = false;
  std::string fault;  // why it can't be read
  bool is_of_module = false;
  bool has_unknown_field_expiry = false;
  ValueType type = ValueType::kBytes;
  size_t size = 0;  // elements, or the bytes of a string
  std::optional<Expiry> expiry;
  std::unordered_map<uint64_t, Expiry> field_expiries;  // by the hash of a field with its value
  Reply stream;                                         // of XINFO STREAM

 private:
  // Adds the expiry to each field that has one, and removes those that are gone. A piece for each key.
  static void read_field_expiries(Side& side, std::span<Reading> group,
                                  std::span<std::vector<Element>> pieces);

  [[nodiscard]] bool has_groups() const;
  [[nodiscard]] uint64_t digest_of(uint64_t elements) const;
  [[nodiscard]] Command next_command() const;
  [[nodiscard]] std::vector<Element> take_reply(Reply&& reply);
  [[nodiscard]] std::vector<Element> elements_in(Reply&& reply);
  // Handles an error. After one about the reply's size, the next command asks for less.
  void take_error(const std::string& error);
  // False if a scan has returned it already.
  bool add_to_digest(const Element& element);

  bool is_complete_ = false;
  std::string cursor_;   // of a scan, or the next id of a stream
  size_t offset_ = 0;    // in a string, a list, a sorted set, or fields_
  size_t halvings_ = 0;  // of the size of a piece
  // A scan returns a hash of few fields at once. If that is too much, it is read by the names of its fields.
  bool needs_fields_ = false;
  std::vector<std::string> fields_;
  std::unordered_set<uint64_t> seen_;
  uint64_t digest_ = 0;
  GroupReading groups_;
  bool reads_groups_ = false;  // the stream's entries are complete
};

}  // namespace patronus::ctl::moving
