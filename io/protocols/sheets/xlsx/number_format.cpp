#include "io/protocols/sheets/xlsx/number_format.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <system_error>

#include "core/base/text.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::sheets {
namespace {

// The part of a format's code for positive numbers.
struct FormatParts {
  std::string placeholders;  // such as #,##0.00% or yyyy-mm-dd
  std::string literals;      // such as €
};

FormatParts split_format(std::string_view code) {
  FormatParts parts;
  for (size_t at = 0; at < code.size() && code[at] != ';'; ++at) {
    const char c = code[at];
    if (c == '"' || c == '[') {
      const size_t end = std::min(code.find(c == '"' ? '"' : ']', at + 1), code.size());
      const std::string_view inner = code.substr(at + 1, end - at - 1);
      if (c == '"') parts.literals += inner;
      // [$€-407] is a currency with its locale. Other brackets have colours and conditions.
      if (c == '[' && inner.starts_with('$')) parts.literals += inner.substr(1, inner.find('-') - 1);
      at = end;
    } else if (c == '\\' || c == '_' || c == '*') {
      if (++at < code.size() && c == '\\') parts.literals += code[at];
    } else {
      (c == '$' || static_cast<unsigned char>(c) >= 0x80 ? parts.literals : parts.placeholders) += c;
    }
  }
  return parts;
}

}  // namespace

NumberFormat::NumberFormat(size_t id, std::string_view code) {
  if (code.empty()) {
    is_percent_ = id == 9 || id == 10;
    is_date_ =
        (id >= 14 && id <= 22) || (id >= 27 && id <= 36) || (id >= 45 && id <= 47) || (id >= 50 && id <= 58);
    return;
  }
  constexpr size_t kCodeBytesMax = 255;  // as in Excel
  const auto [placeholders, literals] = split_format(code.substr(0, kCodeBytesMax));
  is_date_ = ascii_lower(placeholders).find_first_of("ymdhs") != std::string::npos;
  is_percent_ = placeholders.contains('%');
  if (placeholders.find_first_not_of('0') == std::string::npos) digits_min_ = placeholders.size();
  currency_ = price_in("0" + literals).currency;
}

GridCell NumberFormat::cell(std::string_view stored) const {
  if (is_date_) return {std::string(stored), CellKind::kDate};
  double value = 0;
  const auto read = std::from_chars(stored.data(), stored.data() + stored.size(), value);
  if (read.ec != std::errc() || !std::isfinite(value)) return {std::string(stored), CellKind::kError};
  // Spreadsheets show 15 digits. The file has 17, as in 0.15000000000000002.
  std::array<char, 32> digits{};
  const auto written = std::to_chars(digits.data(), digits.data() + digits.size(),
                                     is_percent_ ? value * 100 : value, std::chars_format::general, 15);
  std::string text(digits.data(), written.ptr);
  if (value >= 0 && text.size() < digits_min_) text.insert(0, digits_min_ - text.size(), '0');
  if (is_percent_) text += '%';
  if (!currency_.empty()) text += " " + currency_;
  return {text, CellKind::kNumber};
}

}  // namespace patronus::sheets
