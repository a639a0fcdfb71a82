#include "io/protocols/sheets/xlsx/worksheet.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

#include "io/base/text.h"
#include "io/protocols/sheets/limits.h"

namespace patronus::sheets {
namespace {

constexpr size_t kCellStylesMax = 65'536;  // a little more than Excel allows
constexpr Work kGridCellWork = 8;

std::optional<size_t> index_in(std::string_view text) {
  size_t index = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), index);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(index) : std::nullopt;
}

struct CellPosition {
  size_t column = 0;  // from 0
  size_t row = 0;     // from 1
};

// Parses a cell reference such as AB12.
std::optional<CellPosition> parse_cell_reference(std::string_view reference) {
  size_t letters = 0;
  size_t column = 0;
  for (; letters < 3 && letters < reference.size() && reference[letters] >= 'A'; ++letters)
    column = column * 26 + static_cast<size_t>(reference[letters] - 'A' + 1);
  const std::optional<size_t> row = index_in(reference.substr(letters));
  return letters > 0 && row ? std::optional(CellPosition{column - 1, *row}) : std::nullopt;
}

// Joins the runs of a text with several fonts, without the hints on its pronunciation.
class RichText {
 public:
  void begin(std::string_view element) { is_phonetic_ = is_phonetic_ || element == "rPh"; }
  void end(std::string_view element, std::string_view text) {
    is_phonetic_ = is_phonetic_ && element != "rPh";
    if (element == "t" && !is_phonetic_) append(text);
  }
  void append(std::string_view text) {
    // A character that XML can't hold is written such as _x000D_, and the underscore of such a text as
    // _x005F_.
    for (size_t at = 0; at < text.size() && text_.size() <= limits::kSheetCellBytesMax; ++at) {
      uint8_t code = 0;
      const std::string_view escape = text.substr(at, 7);
      const bool is_escape = escape.size() == 7 && escape.starts_with("_x00") && escape.back() == '_' &&
                             std::from_chars(&escape[4], &escape[6], code, 16).ptr == &escape[6] &&
                             code < 0x80;
      if (!is_escape || code != '\r') text_ += is_escape ? static_cast<char>(code) : text[at];
      if (is_escape) at += 6;
    }
  }
  // Returns the collected text and clears it.
  std::string take() {
    std::string text = std::exchange(text_, {});
    return text.size() > limits::kSheetCellBytesMax ? text : std::string(trimmed(text));
  }

 private:
  std::string text_;
  bool is_phonetic_ = false;
};

}  // namespace

class Worksheets::Reader {
 public:
  Reader(Worksheets& book, size_t last_row) : book_(book), last_row_(last_row) {}

  void begin(std::string_view element, const XmlAttributes& attributes) {
    if (element == "c") {
      begin_cell(attributes);
    } else if (element == "row") {
      const size_t row = index_in(attributes["r"]).value_or(at_.row + 1);
      if (row <= at_.row || row > limits::kSheetRecordsMax) book_.package_.refuse_as_damaged();
      at_ = {0, row};
    } else if (element == "mergeCell") {
      merge(attributes["ref"]);
    } else {
      text_.begin(element);
    }
  }

  void end(std::string_view element, std::string_view text) {
    if (element == "c") {
      end_cell();
    } else if (element == "v") {
      value_.append(text);
      has_value_ = type_ == "str" || !text.empty();
    } else if (element == "f") {
      has_formula_ = true;
    } else {
      text_.end(element, text);
    }
  }

  bool has_enough() const { return at_.row > last_row_; }
  Grid take() { return std::move(grid_); }

 private:
  void begin_cell(const XmlAttributes& attributes) {
    if (const std::optional<CellPosition> position = parse_cell_reference(attributes["r"]))
      at_.column = position->column;
    type_ = attributes["t"];
    style_ = index_in(attributes["s"]).value_or(0);
    has_value_ = has_formula_ = false;
    (void)text_.take();
    (void)value_.take();
  }

  GridCell cell_of(std::string text) {
    if (has_formula_ && !has_value_) return {"=", CellKind::kFormula};
    if (text.empty() || type_ == "str" || type_ == "inlineStr") return {std::move(text)};
    if (type_ == "b") return {text == "0" ? "FALSE" : "TRUE"};
    if (type_ == "e" || type_ == "d")
      return {std::move(text), type_ == "e" ? CellKind::kError : CellKind::kDate};
    if (type_ != "s")
      return (style_ < book_.formats_.size() ? book_.formats_[style_] : NumberFormat()).cell(text);
    const size_t index = index_in(text).value_or(SIZE_MAX);
    if (index < book_.strings_.size()) return {book_.strings_[index]};
    book_.package_.refuse_as_damaged();
    return {};
  }

  void end_cell() {
    // Some writers store both an inline string and a value. The cell's type says which counts.
    std::string inline_text = text_.take();
    std::string value = value_.take();
    const bool is_inline = value.empty() || (type_ == "inlineStr" && !inline_text.empty());
    GridCell cell = cell_of(std::move(is_inline ? inline_text : value));
    const size_t column = at_.column++;
    if (cell.text.empty() || has_enough() || column >= limits::kSheetColumnsMax) return;
    if (grid_.empty() || grid_.back().number != at_.row) grid_.push_back({at_.row, {}});
    put(grid_.back(), column, std::move(cell));
  }

  void put(GridRow& row, size_t column, GridCell cell) {
    const size_t gap = column - std::min(column, row.cells.size());
    if (!book_.admit(gap + 1, cell.text.size())) return;
    row.cells.resize(std::max(row.cells.size(), column + 1));
    row.cells[column] = std::move(cell);
  }

  // Copies the first cell of a range such as A2:A4 to the rows below that aren't empty. A title that spans
  // several columns stays in the first column.
  void merge(std::string_view range) {
    const size_t colon = range.find(':');
    const std::optional<CellPosition> first = parse_cell_reference(range.substr(0, colon));
    const std::optional<CellPosition> last = parse_cell_reference(range.substr(colon + 1));
    if (!first || !last) return;
    const auto top = std::ranges::lower_bound(grid_, first->row, {}, &GridRow::number);
    if (top == grid_.end() || top->number != first->row || first->column >= top->cells.size()) return;
    for (auto row = top + 1; row != grid_.end() && row->number <= last->row && !book_.package_.refusal();
         ++row)
      put(*row, first->column, top->cells[first->column]);
  }

  Worksheets& book_;
  size_t last_row_;
  Grid grid_;
  CellPosition at_;
  // The state of the cell that is being parsed.
  std::string type_;
  size_t style_ = 0;
  bool has_value_ = false;
  bool has_formula_ = false;
  RichText text_;
  RichText value_;
};

Worksheets::Worksheets(Package& package, std::string_view strings_part, std::string_view styles_part,
                       WorkMeter& meter)
    : package_(package), meter_(meter) {
  if (package.has(strings_part)) read_strings(strings_part);
  if (package.has(styles_part)) read_styles(styles_part);
}

void Worksheets::read_strings(std::string_view part) {
  RichText rich;
  const auto end = [&](std::string_view element, std::string_view text) {
    rich.end(element, text);
    if (element == "si") strings_.push_back(rich.take());
    if (strings_.size() > limits::kWorkbookStringsMax)
      package_.refuse_as_too_large(std::to_string(limits::kWorkbookStringsMax) + " unique strings");
  };
  package_.read(part, {[&](std::string_view element, const XmlAttributes&) { rich.begin(element); }, end});
}

void Worksheets::read_styles(std::string_view part) {
  constexpr Work kFormatWork = 100;
  std::map<size_t, NumberFormat> defined;
  bool is_in_cell_styles = false;
  const auto begin = [&](std::string_view element, const XmlAttributes& attributes) {
    const size_t id = index_in(attributes["numFmtId"]).value_or(0);
    is_in_cell_styles = is_in_cell_styles || element == "cellXfs";
    if (element == "numFmt" && defined.size() < kCellStylesMax && !defined.contains(id)) {
      meter_.add(kFormatWork);
      defined.emplace(id, NumberFormat(id, attributes["formatCode"]));
    } else if (element == "xf" && is_in_cell_styles && formats_.size() < kCellStylesMax) {
      const auto found = defined.find(id);
      formats_.push_back(found != defined.end() ? found->second : NumberFormat(id, ""));
    }
  };
  const auto end = [&](std::string_view element, std::string_view) {
    is_in_cell_styles = is_in_cell_styles && element != "cellXfs";
  };
  package_.read(part, {begin, end});
}

bool Worksheets::admit(size_t cells, size_t text_bytes) {
  meter_.add(cells * kGridCellWork + text_bytes * limits::kParsedByteWork);
  cells_ += cells;
  text_bytes_ += text_bytes;
  if (cells_ > limits::kWorkbookCellsMax)
    package_.refuse_as_too_large(std::to_string(limits::kWorkbookCellsMax) + " cells");
  if (text_bytes_ > limits::kWorkbookTextBytesMax)
    package_.refuse_as_too_large(std::to_string(limits::kWorkbookTextBytesMax / limits::kMiB) +
                                 " MiB of text");
  return !package_.refusal();
}

Grid Worksheets::read(std::string_view part, size_t last_row) {
  Reader reader(*this, last_row);
  package_.read(part,
                {[&](std::string_view element, const XmlAttributes& with) { reader.begin(element, with); },
                 [&](std::string_view element, std::string_view text) { reader.end(element, text); },
                 [&] { return reader.has_enough(); }});
  return reader.take();
}

}  // namespace patronus::sheets
