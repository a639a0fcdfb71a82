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

// A glob pattern, with an estimate of the work of matching it.
class Pattern {
 public:
  // `text` must outlive the pattern.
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

// Maps SCAN cursors to places. A place is the key after which a scan continues. A cursor must be a number,
// and some clients can't read more than 53 bits, so it is a hash of the first key that wasn't listed yet. A
// node remembers the places of its own cursors. For another node's cursor, it searches the keys or asks the
// other nodes (io/services/redis/cursors.cpp). The SCAN command gets the place instead of the cursor, so it
// gives the same result on every node.
class ScanCursors {
 public:
  // The encoded place that replaces a client's cursor; empty if the cursor is not a number. `looks` counts
  // the keys scanned for the whole unit. Above limits::kRedisCursorLooksMax, only this node's cursors are
  // found.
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
  std::optional<std::string> last_;  // the last key scanned; nullopt before the first step
};

// Packs a client's command for the database `ns`. In a SCAN, it replaces the cursor by its place.
void pack_with_place(std::string& packed, Words args, const ScanCursors& cursors, std::string_view ns,
                     const Keys& keys, const ChangeLog& log, size_t& looks);

// HSCAN, SSCAN and ZSCAN. `in_order` lists a small collection. `reply_payload` is null for a set.
void scan_collection(Call& c, ValueType type, std::vector<Named> (*in_order)(Call& c, const Object& object),
                     void (*reply_payload)(Call& c, std::string_view payload));

}  // namespace patronus::redis
