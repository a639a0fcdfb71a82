// SCAN and KEYS, and the scans of collections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/history/change_log.h"
#include "core/state/redis/collections.h"

namespace patronus::redis {

// A pattern, and the work of comparing with it.
class Pattern {
 public:
  // Valid as long as the text.
  explicit Pattern(std::string_view text) : text_(text), prefix_(literal_prefix(text)) {}

  [[nodiscard]] const std::string& prefix() const { return prefix_; }
  [[nodiscard]] bool matches(std::string_view name) const {
    return text_ == "*" || glob_matches(text_, name);
  }
  // Each byte of the name may be compared with all that follows the prefix.
  [[nodiscard]] uint64_t work_for(std::string_view name) const {
    return limits::kRedisVisitWork + (text_.size() - prefix_.size()) * (name.size() + 1) / 64;
  }

 private:
  std::string_view text_;
  std::string prefix_;
};

// Cursors are numbers, and some clients can't read more than 53 bits. So a cursor of SCAN is a hash of the
// first key that wasn't listed yet. A node remembers which place that is, and looks for another node's cursor
// in the state. The command itself takes the place instead of the cursor, so that it does the same on every
// node.
class ScanCursors {
 public:
  // What stands for the cursor that a client has sent. `looks` counts the keys that were looked at for its
  // unit. Beyond limits::kRedisCursorLooksMax, only the cursors of this node are known.
  [[nodiscard]] std::string place_of(std::string_view cursor, std::string_view ns, const Keys& keys,
                                     const ChangeLog& log, size_t& looks) const;
  void remember(ScanPlace place);

 private:
  std::map<uint64_t, std::string> places_;
  std::deque<uint64_t> oldest_;
};

// Packs a command of a client, whose database is this namespace. A SCAN gets its place.
void pack_with_place(std::string& packed, Words words, const ScanCursors& cursors, std::string_view ns,
                     const Keys& keys, const ChangeLog& log, size_t& looks);

// HSCAN, SSCAN and ZSCAN. `in_order` lists a small collection. `reply_payload` is null for a set.
void scan_collection(Call& c, ValueType type, std::vector<Named> (*in_order)(Call& c, const Object& object),
                     void (*reply_payload)(Call& c, std::string_view payload));

}  // namespace patronus::redis
