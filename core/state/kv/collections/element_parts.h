// An element that is too large for one row is whole in memory, and has several rows instead of its own. They
// are among the other rows of its collection, one directly after the other, so whatever copies a collection's
// rows needn't know of them. The name of such a row has, with the highest byte of each number first:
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

// A larger value has parts of this size, and a last one with the rest.
[[nodiscard]] inline size_t element_row_bytes() {
  return CEILING(kElementRowBytes, limits::kElementBytesMax);
}

struct ElementPart {
  std::string_view element;  // its name
  size_t element_bytes = 0;
  size_t offset = 0;

  // nullopt if no part has a row of this name.
  [[nodiscard]] static std::optional<ElementPart> of(std::string_view row_name);
  // The first part of the element whose row comes after this name; nullopt if there is none.
  [[nodiscard]] static std::optional<ElementPart> after(std::string_view row_name, std::string_view element,
                                                        size_t element_bytes);
  [[nodiscard]] std::string row_name() const;
  [[nodiscard]] size_t size() const;
};

// Puts an element together while its rows are loaded.
class PartJoiner {
 public:
  // True if the element that was begun lacks parts.
  [[nodiscard]] bool is_waiting() const { return !bytes_.empty(); }
  // False if this isn't the next part. `row_key` is the whole key of the part's row.
  [[nodiscard]] bool add(std::string_view row_key, const ElementPart& part, std::string_view value);
  // After the last part. The element's value is at the end of what it returns.
  [[nodiscard]] std::string take();

 private:
  std::string bytes_;  // what the keys of the element's rows have in common, and then the parts
};

}  // namespace patronus
