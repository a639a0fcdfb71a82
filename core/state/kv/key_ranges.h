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
  // True if the union covers the whole range.
  [[nodiscard]] bool contains(const KeyRange& range) const;
  // The parts of the range that the union doesn't cover, in order. They point into this object and into
  // `range`.
  [[nodiscard]] std::vector<KeyRange> outside(const KeyRange& range) const;

 private:
  // Maps the first key of each range to its end (as in KeyRange). The ranges neither overlap nor touch.
  std::map<std::string, std::string, std::less<>> ends_;
};

}  // namespace patronus
