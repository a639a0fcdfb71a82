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

// Composed, with ordinary spaces, and without invisible characters at the ends.
[[nodiscard]] std::string cleaned(std::string_view text);
// A cell in a message: in quotes, and shortened.
[[nodiscard]] std::string shown(std::string_view cell);

// A cell that stays text. It begins with an apostrophe if a spreadsheet would take the text for a formula, a
// number or a date, or if cleaned() would change it. A formula behind a semicolon gets one too.
// text_in() undoes that.
[[nodiscard]] std::string text_cell(std::string_view text);
// The same for host:port, which no program takes for a number.
[[nodiscard]] std::string address_cell(std::string_view address);
[[nodiscard]] std::string text_in(std::string_view cell);

// `value` divided by 10 to the power of `decimals`, exactly.
[[nodiscard]] std::string number_cell(int64_t value, int decimals);

// nullopt if it is no word for yes or no.
[[nodiscard]] std::optional<bool> boolean_in(std::string_view cell);

// "$0.15", "0,15 € per GB" and "CHF 2.-" as an amount and a currency. Other cells are all amount.
struct Price {
  std::string amount;
  std::string currency;  // such as EUR, the same for all its spellings; may be empty
};
[[nodiscard]] Price price_in(std::string_view cell);
// As the unit of a column: any currency.
inline constexpr std::string_view kMoney = "\u00A4";

// Adds a zero to a number such as 1.234 whose point is known to be the decimal mark.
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
  // The number, or why the cell is none.
  Result<double> read(std::string_view cell) const;

 private:
  std::string_view unit_;
  bool has_thousands_;
  char column_mark_ = 0;  // the decimal mark of this column; 0: unknown
  char usual_mark_ = 0;   // of the rest of the file
};

}  // namespace patronus::sheets
