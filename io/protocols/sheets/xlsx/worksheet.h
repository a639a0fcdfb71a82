// The cells of one sheet of a workbook.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/work.h"
#include "io/protocols/sheets/sheet.h"
#include "io/protocols/sheets/xlsx/number_format.h"
#include "io/protocols/sheets/xlsx/package.h"

namespace patronus::sheets {

class Worksheets {
 public:
  // Reads the parts that all sheets share. Either name may be empty.
  Worksheets(Package& package, std::string_view strings_part, std::string_view styles_part, WorkMeter& meter);

  // Reads the sheet's rows up to `last_row`. Errors are reported through Package::refusal().
  [[nodiscard]] Grid read(std::string_view part, size_t last_row);

 private:
  class Reader;
  void read_strings(std::string_view part);
  void read_styles(std::string_view part);
  // Counts cells and their text towards the limits. Returns false, and refuses the package, if a limit is
  // exceeded.
  bool admit(size_t cells, size_t text_bytes);

  Package& package_;
  WorkMeter& meter_;
  std::vector<std::string> strings_;
  std::vector<NumberFormat> formats_;  // by the number of a cell's style
  size_t cells_ = 0;
  size_t text_bytes_ = 0;
};

}  // namespace patronus::sheets
