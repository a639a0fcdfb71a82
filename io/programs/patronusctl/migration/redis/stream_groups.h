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

// The words of an element, as the command that adds it takes them.
using Element = std::vector<std::string>;

// Empty after the highest id. Redis before 6.2 has no ranges that leave out their start.
[[nodiscard]] std::string id_after(const std::string& id);

class GroupReading {
 public:
  // The stream has this entry. No command can make a deleted entry pending, so those are left out.
  void note_entry(const std::string& id);

  [[nodiscard]] bool is_complete() const { return has_names_ && next_group_ == names_.size(); }
  [[nodiscard]] Command next_command(const std::string& key) const;
  [[nodiscard]] std::vector<Element> take_reply(const Reply& reply);
  // Without times, and without counters that only Redis 7 has. 0 before anything was read.
  [[nodiscard]] uint64_t digest() const { return digest_; }
  // The same with the pending entries that were deleted, so it doesn't depend on note_entry().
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

// Of a stream's elements: true unless it is an entry.
[[nodiscard]] bool is_of_group(const Element& element);
// `has_counters`: Side::has_stream_counters().
[[nodiscard]] Command group_command(const Element& element, const std::string& key, bool has_counters);

}  // namespace patronus::ctl::moving
