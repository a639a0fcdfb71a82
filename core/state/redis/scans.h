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
#include <utility>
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
// first key that wasn't listed yet. A node remembers which place that is. It looks for another node's cursor
// in the state, or asks the other nodes (io/services/redis/cursors.cpp). The command itself takes the place
// instead of the cursor, so that it does the same on every node.
class ScanCursors {
 public:
  // What stands for the cursor that a client has sent. `looks` counts the keys that were looked at for its
  // unit. Beyond limits::kRedisCursorLooksMax, only the cursors of this node are known.
  [[nodiscard]] std::string place_of(std::string_view cursor, std::string_view ns, const Keys& keys,
                                     const ChangeLog& log, size_t& looks) const;
  // The cursor as a number, if it is valid and place_of() may be unable to find it.
  [[nodiscard]] std::optional<uint64_t> needs_search(std::string_view cursor, std::string_view ns,
                                                     const Keys& keys, const ChangeLog& log) const;
  // ScanPlace::after; null if this node doesn't remember the cursor.
  [[nodiscard]] const std::string* remembered(uint64_t cursor) const;
  void remember(ScanPlace position);

 private:
  std::map<uint64_t, std::string> places_;
  std::deque<uint64_t> oldest_;
};

// Looks for the key that a cursor names among all keys of a namespace, in steps.
class CursorSearch {
 public:
  CursorSearch(std::string ns, uint64_t cursor) : ns_(std::move(ns)), cursor_(cursor) {}

  // Returns true if the search has ended. If it has found the place, `cursors` remembers it.
  [[nodiscard]] bool step(const Keys& keys, const ChangeLog& log, ScanCursors& cursors);
  [[nodiscard]] uint64_t cursor() const { return cursor_; }

 private:
  std::string ns_;
  uint64_t cursor_;
  std::optional<std::string> last_;  // key that it has looked at; nullopt before the first step
};

// Packs a command of a client, whose database is this namespace. A SCAN gets its place.
void pack_with_place(std::string& packed, Words args, const ScanCursors& cursors, std::string_view ns,
                     const Keys& keys, const ChangeLog& log, size_t& looks);

// HSCAN, SSCAN and ZSCAN. `in_order` lists a small collection. `reply_payload` is null for a set.
void scan_collection(Call& c, ValueType type, std::vector<Named> (*in_order)(Call& c, const Object& object),
                     void (*reply_payload)(Call& c, std::string_view payload));

}  // namespace patronus::redis
