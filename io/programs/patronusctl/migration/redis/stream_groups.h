// Copies the consumer groups of a stream, with their consumers and pending entries. They are read as further
// elements after the stream's entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_set>
#include <vector>

#include "io/programs/patronusctl/migration/redis/resp.h"

namespace patronus::ctl::moving {

// An element of a collection, as the arguments of the command that adds it. For example, a hash field is its
// name and its value.
using Element = std::vector<std::string>;

// The next possible stream id, or "" after the highest id. It is needed because Redis before 6.2 has no
// exclusive ranges.
[[nodiscard]] std::string id_after(const std::string& id);

class GroupReading {
 public:
  // Records that the stream has this entry. Pending entries that were deleted from the stream are left out of
  // the copy, because no command can recreate them.
  void note_entry(const std::string& id);

  [[nodiscard]] bool is_complete() const { return has_names_ && next_group_ == names_.size(); }
  [[nodiscard]] Command next_command(const std::string& key) const;
  [[nodiscard]] std::vector<Element> take_reply(const Reply& reply);
  // A hash of the elements read so far, without idle times and without the counters that only Redis 7 has. It
  // is 0 before the first read.
  [[nodiscard]] uint64_t digest() const { return digest_; }
  // Like digest(), but includes pending entries that were deleted from the stream, so it doesn't depend on
  // note_entry().
  [[nodiscard]] uint64_t unfiltered_digest() const { return unfiltered_digest_; }

 private:
  std::unordered_set<uint64_t> entries_;  // hashes of their ids
  bool has_names_ = false;
  std::vector<std::string> names_;
  size_t next_group_ = 0;
  std::string cursor_;  // the next pending id; empty: the group's consumers come first
  uint64_t digest_ = 0;
  uint64_t unfiltered_digest_ = 0;
};

// For an element of a stream: true for a group, a consumer or a pending entry, and false for a stream entry.
[[nodiscard]] bool is_of_group(const Element& element);
// The command that recreates such an element in the stream `key`. `has_counters` is
// Side::has_stream_counters().
[[nodiscard]] Command group_command(const Element& element, const std::string& key, bool has_counters);

}  // namespace patronus::ctl::moving
