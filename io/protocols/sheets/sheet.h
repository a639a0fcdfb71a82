// Tables as people keep them: a title above the header, empty rows, and columns in any order and spelling.
// They come from CSV with any usual separator and encoding, or from the cells of a workbook.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace patronus::sheets {

struct Column {
  std::string_view name;
  bool is_required = false;
  std::string_view aliases = {};  // separated by spaces; in lower case, letters only
  bool is_number = false;
  // Like aliases, but such a heading counts only if the column has no other. The earliest in this list wins,
  // even against another column of that name.
  std::string_view fallbacks = {};
};

inline constexpr size_t kNoColumn = SIZE_MAX;

// What the caller knows better than the headings.
struct Choices {
  std::map<std::string, size_t> columns = {};  // by heading_key(); kNoColumn: ignore it
  bool is_preview = false;                     // only the headings and their samples, whatever is wrong
};
// Equal for headings that differ only in case, accents or stray spaces.
[[nodiscard]] std::string heading_key(std::string_view heading);

struct Heading {
  std::string text;
  std::string essence;  // its letters and digits, in lower case
  size_t column = kNoColumn;
  size_t outranked = kNoColumn;           // the column that it would be without another heading
  std::vector<std::string> samples = {};  // the first different values
  bool is_confirmed = false;              // Choices::columns has this heading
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
  size_t header_row = 0;
  std::vector<Heading> headings = {};  // one for each column of the file; their text may be empty

  // Null if the sheet lacks the column.
  [[nodiscard]] const Heading* heading_of(size_t column) const;
};

// A row that names so many columns is a header, not a title or the header of another kind of table.
inline constexpr size_t kColumnsOfTable = 3;

// kFormula: a formula whose result isn't in the file.
enum class CellKind : uint8_t { kText, kNumber, kDate, kError, kFormula };
struct GridCell {
  std::string text;
  CellKind kind = CellKind::kText;
};
struct GridRow {
  size_t number = 0;
  std::vector<GridCell> cells;
};
using Grid = std::vector<GridRow>;  // ascending; empty rows may be missing

struct FileText {
  std::string text;  // UTF-8
  bool was_windows_1252 = false;
};
Result<FileText, Fault> text_of_file(std::string_view bytes);

// A file with more than `rows_max` rows below its header is refused.
Result<Sheet, Fault> read_sheet(const FileText& file, std::span<const Column> columns, size_t rows_max,
                                const Choices& choices = {});
Result<Sheet, Fault> read_sheet(Grid grid, std::span<const Column> columns, size_t rows_max,
                                const Choices& choices = {});
// How many of the columns the grid's header names.
[[nodiscard]] size_t columns_in_header(const Grid& grid, std::span<const Column> columns,
                                       const Choices& choices = {});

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
