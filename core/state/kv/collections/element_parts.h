// An element that is too large for one row is stored as several parts, each in its own row. In memory it
// stays whole. The part rows are adjacent and lie among the collection's other rows, so code that copies rows
// needs no special case. The name of a part's row has these fields (numbers are big-endian):
//
//   420 bytes  the element's name, filled up with zeros. So it is longer than any element's name
//     2 bytes  the size of that name
//     4 bytes  the size of the element's value
//     4 bytes  where in the value the part begins
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ceiling.h"
#include "core/base/limits.h"

namespace patronus {

// The largest value that fits one row. A larger value is split into parts of this size, plus a remainder.
[[nodiscard]] inline size_t element_row_bytes() {
  return CEILING(kElementRowBytes, limits::kElementBytesMax);
}

struct ElementPart {
  std::string_view element;  // the element's row name
  size_t element_bytes = 0;
  size_t offset = 0;

  // Parses the name of a part's row. nullopt if it is not a valid name.
  [[nodiscard]] static std::optional<ElementPart> of(std::string_view row_name);
  // The element's first part whose row name is greater than `row_name`; nullopt if there is none.
  [[nodiscard]] static std::optional<ElementPart> after(std::string_view row_name, std::string_view element,
                                                        size_t element_bytes);
  [[nodiscard]] std::string row_name() const;
  [[nodiscard]] size_t size() const;
};

// Reassembles an element from its parts while rows are loaded.
class PartJoiner {
 public:
  // True if an element is incomplete, and more parts must follow.
  [[nodiscard]] bool is_waiting() const { return !bytes_.empty(); }
  // False if this isn't the next part. `row_key` is the whole key of the part's row.
  [[nodiscard]] bool add(std::string_view row_key, const ElementPart& part, std::string_view value);
  // Call it after the last part. The result is the common prefix of the row keys, followed by the element's
  // value.
  [[nodiscard]] std::string take();

 private:
  std::string bytes_;  // the common prefix of the row keys, then the parts so far
};

}  // namespace patronus
