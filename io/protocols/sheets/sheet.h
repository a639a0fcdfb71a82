// CSV as spreadsheet programs save it: any usual separator and encoding, a title above the header, empty
// rows, and columns in any order and spelling.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace patronus::sheets {

struct Column {
  std::string_view name;
  bool is_required = false;
  std::string_view aliases = {};  // separated by spaces; in lower case, letters only
  bool is_number = false;
};

struct Fault {
  size_t row = 0;      // from 1, as a spreadsheet counts; 0: the whole file
  std::string column;  // may be empty
  std::string reason;

  // Such as "row 3, address:".
  [[nodiscard]] std::string place() const;
};

struct SheetRow {
  size_t number = 0;
  std::vector<std::string> cells;  // one for each wanted column, in their order
};
struct Sheet {
  char separator = ',';
  std::vector<bool> has_column;
  std::vector<SheetRow> rows;      // without empty ones
  std::vector<std::string> notes;  // what was assumed or ignored
  std::vector<size_t> number_columns = {};
};

struct FileText {
  std::string text;  // UTF-8
  bool was_windows_1252 = false;
};
[[nodiscard]] std::variant<FileText, Fault> text_of_file(std::string_view bytes);

// A file with more than `rows_max` rows below its header is refused.
[[nodiscard]] std::variant<Sheet, Fault> read_sheet(const FileText& file, std::span<const Column> columns,
                                                    size_t rows_max);

// Writes RFC 4180. Make the cells with cells.h.
class SheetWriter {
 public:
  explicit SheetWriter(std::span<const Column> columns);
  void add_row(const std::vector<std::string>& cells);
  // With a byte order mark unless it is ASCII, since Excel would not assume UTF-8.
  [[nodiscard]] std::string finish() &&;

 private:
  std::string text_;
};

}  // namespace patronus::sheets
