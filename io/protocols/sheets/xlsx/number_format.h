// The formats of a workbook's numbers, as far as they change what a number means to its reader.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "io/protocols/sheets/sheet.h"

namespace patronus::sheets {

// Digits that a format hides are kept, so that a narrow column doesn't round a price or move a site.
class NumberFormat {
 public:
  NumberFormat() = default;
  // `code` is empty for a built-in format (ECMA-376, part 1, 18.8.30).
  NumberFormat(size_t id, std::string_view code);

  // `stored` is the number as the file has it. 0.015 may become 1.5%, 7 may become 007, and 2 may become 2
  // EUR.
  [[nodiscard]] GridCell cell(std::string_view stored) const;

 private:
  bool is_date_ = false;
  bool is_percent_ = false;
  size_t digits_min_ = 0;  // before the decimal point
  std::string currency_;
};

}  // namespace patronus::sheets
