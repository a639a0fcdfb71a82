#include "io/protocols/sheets/sheet.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::sheets {
namespace {

constexpr size_t kTitleRowsMax = 100;
constexpr size_t kCellsMax = 1'024;  // of a row; more are counted, but not kept
constexpr size_t kCellBytesMax = 1'024;
constexpr size_t kRecordsMax = 1'048'576;  // with empty ones; the rows of a spreadsheet
constexpr size_t kNotesMax = 10;
constexpr size_t kNowhere = std::string_view::npos;

// Splits text into records (RFC 4180). A quote is special only at the beginning of a cell.
class Records {
 public:
  Records(std::string_view text, char separator) : rest_(text), separator_(separator) {}

  // False at the end.
  bool next(std::vector<std::string>& cells) {
    cells.clear();
    has_bad_quote_ = false;
    if (rest_.empty()) return false;
    ++number_;
    for (bool has_more = true; has_more;) {
      std::string cell = take_cell();
      if (cells.size() < kCellsMax || !cell.empty()) cells.resize(std::min(cells.size() + 1, kCellsMax));
      if (!cell.empty()) cells.back() = std::move(cell);
      has_more = rest_.starts_with(separator_);
      rest_.remove_prefix(std::min<size_t>(1, rest_.size()));
    }
    return true;
  }
  size_t number() const { return number_; }
  bool has_bad_quote() const { return has_bad_quote_; }

 private:
  std::string_view take_plain() {
    const auto end = std::ranges::find_if(rest_, [&](char c) { return c == separator_ || c == '\n'; });
    const std::string_view taken = rest_.substr(0, static_cast<size_t>(end - rest_.begin()));
    rest_.remove_prefix(taken.size());
    return trimmed(taken);
  }
  std::string take_cell() {
    const size_t first = rest_.find_first_not_of(' ');
    if (first == kNowhere || rest_[first] != '"') return std::string(take_plain());
    std::string cell;
    rest_.remove_prefix(first + 1);
    for (bool is_doubled = true; is_doubled;) {
      const size_t quote = rest_.find('"');
      has_bad_quote_ = has_bad_quote_ || quote == kNowhere;
      cell += rest_.substr(0, quote);
      rest_.remove_prefix(quote == kNowhere ? rest_.size() : quote + 1);
      is_doubled = rest_.starts_with('"');
      if (is_doubled) cell += '"';
      if (is_doubled) rest_.remove_prefix(1);
    }
    has_bad_quote_ = !take_plain().empty() || has_bad_quote_;
    return std::string(trimmed(cell));
  }

  std::string_view rest_;
  char separator_;
  size_t number_ = 0;
  bool has_bad_quote_ = false;
};

// Only letters and digits of ASCII, in lower case.
std::string essence_of(std::string_view header) {
  std::string essence = ascii_lower(header);
  std::erase_if(essence, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); });
  return essence;
}

size_t column_of(std::string_view header, std::span<const Column> columns) {
  const std::string essence = essence_of(header);
  for (size_t i = 0; i < columns.size() && !essence.empty(); ++i) {
    const std::vector<std::string> aliases = list_items(columns[i].aliases);
    if (essence == essence_of(columns[i].name) || std::ranges::count(aliases, essence) > 0) return i;
  }
  return kNowhere;
}

struct Header {
  Records records;  // after it
  char separator = ',';
  std::vector<std::string> cells = {};
  std::vector<size_t> columns = {};  // for each cell; kNowhere if it isn't wanted
  size_t known = 0;
};

// The first of the rows that name the most columns, with any separator.
Header find_header(std::string_view text, std::span<const Column> columns) {
  Header best{Records(text, ',')};
  for (const char separator : {',', ';', '\t', '|'}) {
    Header row{Records(text, separator), separator};
    while (row.records.number() < kTitleRowsMax && row.records.next(row.cells)) {
      row.columns.clear();
      for (const std::string& cell : row.cells) row.columns.push_back(column_of(cell, columns));
      row.known = 0;
      for (size_t i = 0; i < columns.size(); ++i)
        row.known += std::ranges::count(row.columns, i) > 0 ? 1U : 0U;
      if (row.known > best.known) best = row;
    }
  }
  return best;
}

std::optional<Fault> header_fault(const Header& header, std::span<const Column> columns) {
  std::string required;
  for (const Column& column : columns) {
    if (column.is_required) required.append(required.empty() ? "" : ", ").append(column.name);
  }
  if (header.known < 2) {
    return Fault{
        0, "",
        "has no header row with the columns " + required + ", separated by commas, semicolons or tabs"};
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    const auto count = std::ranges::count(header.columns, i);
    const std::string name(columns[i].name);
    if (count > 1) return Fault{header.records.number(), name, "two columns have this meaning; remove one"};
    if (count == 0 && columns[i].is_required)
      return Fault{header.records.number(), name, "this column is missing; needed are " + required};
  }
  return std::nullopt;
}

Sheet empty_sheet(const FileText& file, const Header& header, std::span<const Column> columns) {
  Sheet sheet{header.separator, std::vector<bool>(columns.size()), {}, {}};
  if (file.was_windows_1252) sheet.notes.emplace_back("the file is not UTF-8, and was read as Windows-1252");
  for (size_t i = 0; i < header.cells.size(); ++i) {
    if (header.columns[i] != kNowhere) {
      sheet.has_column[header.columns[i]] = true;
      if (columns[header.columns[i]].is_number) sheet.number_columns.push_back(header.columns[i]);
    } else if (!header.cells[i].empty() && sheet.notes.size() < kNotesMax) {
      sheet.notes.push_back("the column " + shown(header.cells[i]) + " is unknown, and was ignored");
    }
  }
  return sheet;
}

}  // namespace

std::string Fault::place() const {
  if (row == 0) return "the file:";
  return "row " + std::to_string(row) + (column.empty() ? "" : ", " + column) + ":";
}

std::variant<Sheet, Fault> read_sheet(const FileText& file, std::span<const Column> columns,
                                      size_t rows_max) {
  if (trimmed(file.text).empty()) return Fault{0, "", "is empty"};
  Header header = find_header(file.text, columns);
  if (std::optional<Fault> fault = header_fault(header, columns)) return std::move(*fault);
  Sheet sheet = empty_sheet(file, header, columns);
  const auto is_blank = [](const std::string& cell) {
    return cell.size() <= kCellBytesMax && cleaned(cell).empty();
  };
  bool has_short_row = false;
  for (std::vector<std::string> cells; header.records.next(cells);) {
    const size_t number = header.records.number();
    if (number > kRecordsMax || sheet.rows.size() > rows_max) break;
    if (header.records.has_bad_quote())
      return Fault{number, "",
                   R"(a cell begins with ", but doesn't end with one; write "" for a " within it)"};
    if (std::ranges::all_of(cells, is_blank) || cells == header.cells) continue;
    // Even an empty cell too many may show that a decimal comma has shifted the others.
    const size_t width = header.cells.size();
    if (cells.size() > width) {
      return Fault{number, "",
                   "has " + std::to_string(cells.size()) + " cells, but the header has " +
                       std::to_string(width) + "; put a text or number with '" + header.separator +
                       "' in double quotes, and remove separators at the end of the row"};
    }
    if (cells.size() < width && !std::exchange(has_short_row, true)) {
      sheet.notes.push_back("row " + std::to_string(number) +
                            " is the first with fewer cells than the header; missing cells count as empty");
    }
    SheetRow& row = sheet.rows.emplace_back(SheetRow{number, std::vector<std::string>(columns.size())});
    for (size_t i = 0; i < cells.size(); ++i) {
      const size_t column = header.columns[i];
      if (column == kNowhere) continue;
      if (cells[i].size() > kCellBytesMax)
        return Fault{number, std::string(columns[column].name), shown(cells[i]) + " is far too long"};
      row.cells[column] = std::move(cells[i]);
    }
  }
  if (header.records.number() > kRecordsMax || sheet.rows.size() > rows_max)
    return Fault{0, "", "has more than " + std::to_string(rows_max) + " rows"};
  return sheet;
}

SheetWriter::SheetWriter(std::span<const Column> columns) {
  std::vector<std::string> names;
  for (const Column& column : columns) names.emplace_back(column.name);
  add_row(names);
}

// A program that splits at semicolons must not find a formula behind one, so they are quoted too.
void SheetWriter::add_row(const std::vector<std::string>& cells) {
  for (const std::string& cell : cells) {
    if (&cell != cells.data()) text_ += ',';
    const bool is_quoted = cell.find_first_of(",;\"\t\r\n") != std::string::npos;
    if (is_quoted) text_ += '"';
    for (const char c : cell) text_.append(c == '"' ? 2 : 1, c);
    if (is_quoted) text_ += '"';
  }
  text_ += "\r\n";
}

std::string SheetWriter::finish() && { return is_ascii(text_) ? std::move(text_) : "\xEF\xBB\xBF" + text_; }

}  // namespace patronus::sheets
