// A union of ranges of keys.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/state/kv/key_range.h"

namespace patronus {

class KeyRanges {
 public:
  void add(const KeyRange& range);
  void add(const KeyRanges& others);
  // True if it has all keys that the range can have.
  [[nodiscard]] bool contains(const KeyRange& range) const;
  // The parts of the range that it doesn't have, in order. They are valid as long as both.
  [[nodiscard]] std::vector<KeyRange> outside(const KeyRange& range) const;

 private:
  // The end of each by its first key, as in KeyRange. They neither overlap nor touch.
  std::map<std::string, std::string, std::less<>> ends_;
};

}  // namespace patronus
