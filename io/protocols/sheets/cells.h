// Texts and numbers in the cells of a spreadsheet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/protocols/sheets/sheet.h"

namespace patronus::sheets {

// Normalizes a cell: Unicode NFC, ordinary spaces instead of no-break spaces, no zero-width spaces, and
// trimmed.
[[nodiscard]] std::string cleaned(std::string_view text);
// Quotes a cell for an error message, shortened to 60 bytes.
[[nodiscard]] std::string shown(std::string_view cell);

// Escapes text for export. Adds a leading apostrophe if a spreadsheet would take the text for a formula, a
// number or a date, or if cleaned() would change it. Also escapes a formula after a semicolon. text_in()
// undoes this.
[[nodiscard]] std::string text_cell(std::string_view text);
// The same for host:port, which no program takes for a number.
[[nodiscard]] std::string address_cell(std::string_view address);
[[nodiscard]] std::string text_in(std::string_view cell);

// `value` divided by 10 to the power of `decimals`, exactly.
[[nodiscard]] std::string number_cell(int64_t value, int decimals);

// nullopt if the cell is not a word for yes or no.
[[nodiscard]] std::optional<bool> boolean_in(std::string_view cell);

// A cell such as "$0.15", "0,15 € per GB" or "CHF 2.-", split into amount and currency. Without a known
// currency, the whole text is the amount.
struct Price {
  std::string amount;
  std::string currency;  // such as EUR, the same for all its spellings; may be empty
};
[[nodiscard]] Price price_in(std::string_view cell);
// As the `unit` of a NumberColumn, this accepts any currency.
inline constexpr std::string_view kMoney = "\u00A4";

// Turns 1.234 into 1.2340, so that its point can't be taken for a thousands separator.
[[nodiscard]] std::string unambiguous_number(std::string number);

// Reads the numbers of one column. Whether "1,234" is about one or about a thousand follows from the other
// cells; if they don't show it, the cell is refused.
class NumberColumn {
 public:
  // `unit` may follow a number. `has_thousands`: false if no valid number reaches a thousand.
  NumberColumn(const Sheet& sheet, size_t column, std::string_view unit, bool has_thousands);
  // For a number that stands alone, such as one in a form. Its usual decimal mark is the point.
  NumberColumn(std::string_view unit, bool has_thousands)
      : unit_(unit), has_thousands_(has_thousands), usual_mark_('.') {}
  Result<double> read(std::string_view cell) const;

 private:
  std::string_view unit_;
  bool has_thousands_;
  char column_mark_ = 0;  // the decimal mark of this column; 0: unknown
  char usual_mark_ = 0;   // the decimal mark of the file's other number columns; 0: unknown
};

}  // namespace patronus::sheets
