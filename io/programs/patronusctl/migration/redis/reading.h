// Reads keys of any type from a side.
//
// A Reading tracks one key. A large value is read in chunks, and each chunk is a list of elements: hash
// fields, list items, stream entries and so on. A digest is a hash of everything that was read. Two sides
// have the same value if their digests are equal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "core/state/kv/item.h"
#include "io/programs/patronusctl/migration/redis/side.h"
#include "io/programs/patronusctl/migration/redis/stream_groups.h"

namespace patronus::ctl::moving {

// Milliseconds of this machine's steady clock, so that the clocks of the two sides needn't agree.
[[nodiscard]] int64_t steady_ms();

// Bounds for the time at which a key expires, in steady_ms(). They differ by the duration of the request that
// read the TTL.
struct Expiry {
  int64_t earliest_ms = 0;
  int64_t latest_ms = 0;
};

// A key, and how far it was read.
class Reading {
 public:
  // Returns a Reading for each key, with its type, size and expiry. It doesn't read the values.
  [[nodiscard]] static std::vector<Reading> look_up(Side& side, std::span<const std::string> keys);
  // Returns the end index of the batch of keys from `first` on that is small enough to read together. A batch
  // has at least one key.
  [[nodiscard]] static size_t group_end(std::span<const Reading> all, size_t first);
  // Reads the next chunk of each unfinished key, and calls `take` with the key's position in `group`. Returns
  // false if all keys were finished. The element of an expiring hash field has a third string: its
  // Expiry::latest_ms.
  static bool read_chunks(Side& side, std::span<Reading> group,
                          const std::function<void(size_t position, std::vector<Element>&& chunk)>& take);
  // Reads all remaining chunks of all keys, batch by batch.
  static void read_to_end(Side& side, std::span<Reading> all,
                          const std::function<void(size_t position, std::vector<Element>&& chunk)>& take);

  // For a stream: skips the entries, so that only the consumer groups are read.
  void skip_entries();

  [[nodiscard]] bool is_read_in_ranges() const;  // a string that is too large for one reply
  [[nodiscard]] bool has_more() const { return exists && fault.empty() && !is_complete_; }
  // A hash of the key's type and of all elements read so far. It doesn't depend on the chunk sizes, or on the
  // order within a hash or a set.
  [[nodiscard]] uint64_t digest() const;
  // Like digest(), but without the hash fields that expire.
  [[nodiscard]] uint64_t lasting_digest() const;
  // A hash of the parts of a stream that change without a notification: its last id and its consumer groups.
  [[nodiscard]] uint64_t group_digest() const;
  // When the key or the first of its fields expires.
  [[nodiscard]] std::optional<Expiry> first_expiry() const;
  // When the key expires, or vanishes with the last of its fields.
  [[nodiscard]] std::optional<Expiry> last_expiry() const;

  std::string key;
  bool exists = false;
  std::string fault;  // why the key can't be read; empty if it can
  bool is_of_module = false;
  bool has_unknown_field_expiry = false;
  ValueType type = ValueType::kBytes;
  size_t size = 0;  // elements, or the bytes of a string
  std::optional<Expiry> expiry;
  std::unordered_map<uint64_t, Expiry> field_expiries;  // by the hash of a field with its value
  Reply stream;                                         // the reply to XINFO STREAM

 private:
  // Appends the expiry to each hash field that has one, and removes the fields that no longer exist. `chunks`
  // has a chunk for each key of `group`.
  static void read_field_expiries(Side& side, std::span<Reading> group,
                                  std::span<std::vector<Element>> chunks);

  [[nodiscard]] bool has_groups() const;
  [[nodiscard]] uint64_t digest_of(uint64_t elements) const;
  [[nodiscard]] Command next_command() const;
  [[nodiscard]] std::vector<Element> take_reply(Reply&& reply);
  [[nodiscard]] std::vector<Element> elements_in(Reply&& reply);
  // Handles an error. After one about the reply's size, the next command asks for less.
  void take_error(const std::string& error);
  // Returns false, and leaves the digest unchanged, if a scan has returned this element before.
  bool add_to_digest(const Element& element);

  bool is_complete_ = false;
  std::string cursor_;   // of a scan, or the next id of a stream
  size_t offset_ = 0;    // in a string, a list, a sorted set, or fields_
  size_t halvings_ = 0;  // how often the chunk size was halved after TOOLARGE
  // HSCAN returns a hash with few fields in one reply. If that reply is too large, the hash is read with
  // HKEYS and an HGET for each field.
  bool needs_fields_ = false;
  std::vector<std::string> fields_;
  std::unordered_set<uint64_t> seen_;
  uint64_t digest_ = 0;
  GroupReading groups_;
  bool reads_groups_ = false;  // the stream's entries are complete
};

}  // namespace patronus::ctl::moving
