#include "io/protocols/sheets/cells.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <set>
#include <system_error>
#include <utility>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/unicode.h"

namespace patronus::sheets {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr size_t kNone = std::string_view::npos;

std::string replaced(std::string_view text, std::string_view what, std::string_view by) {
  std::string result;
  for (size_t at = text.find(what); at != kNone; at = text.find(what)) {
    result.append(text.substr(0, at)).append(by);
    text.remove_prefix(at + what.size());
  }
  return result.append(text);
}

bool may_be_formula(std::string_view text) {
  // Some programs also take the wide forms of these signs.
  constexpr std::array<std::string_view, 8> kSigns{"=",      "+",      "-",      "@",
                                                   "\uFF1D", "\uFF0B", "\uFF0D", "\uFF20"};
  return std::ranges::any_of(kSigns, [&](std::string_view sign) { return text.starts_with(sign); });
}

// Such as MAR-01 or 1 May.
bool may_be_date(const std::string& lower) {
  std::string word = lower;
  std::erase_if(word, [](char c) { return std::string_view("0123456789.,/- ").find(c) != kNone; });
  constexpr std::string_view kMonths =
      " january february march april may june july august september october november december";
  return word.size() >= 3 && lower.find_first_of(kDigits) != kNone && kMonths.find(" " + word) != kNone;
}

// True if text[at] is a semicolon before a formula. A program that splits at semicolons would see a new cell
// there, even inside quotes.
bool formula_follows(std::string_view text, size_t at) {
  return text[at] == ';' &&
         may_be_formula(text.substr(std::min(text.find_first_not_of(" \"'", at + 1), text.size())));
}

bool needs_apostrophe(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of('\''), text.size()));
  const bool may_be_number =
      text.find_first_of(kDigits) != kNone && text.find_first_not_of("0123456789.,:/+-eE%$() ") == kNone;
  const std::string lower = ascii_lower(text);
  return may_be_formula(text) || may_be_number || may_be_date(lower) || lower == "true" || lower == "false" ||
         cleaned(text) != text;
}

bool is_digits(std::string_view text) { return text.find_first_not_of(kDigits) == kNone; }

// Such as 1,234,567, if `mark` is ','.
bool is_grouped(std::string_view digits, char mark) {
  const size_t first = digits.find(mark);
  if (first == 0 || first > 3 || digits.front() == '0' || (digits.size() - first) % 4 != 0) return false;
  for (size_t at = 0; at < digits.size(); ++at) {
    const bool is_mark = at >= first && (at - first) % 4 == 0;
    if (is_mark ? digits[at] != mark : !is_digits(digits.substr(at, 1))) return false;
  }
  return true;
}

// The currency's code for a lower-case symbol or name; empty if it is unknown. Cents are not accepted, since
// they would change the amount.
std::string currency_named(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> kSigns[] = {
      {"$", "USD"},      {"us$", "USD"},    {"a$", "AUD"},     {"c$", "CAD"},     {"ca$", "CAD"},
      {"r$", "BRL"},     {"\u20AC", "EUR"}, {"euro", "EUR"},   {"\u00A3", "GBP"}, {"\u00A5", "JPY"},
      {"\uFFE5", "JPY"}, {"\u20B9", "INR"}, {"\u20A9", "KRW"}, {"\u20BD", "RUB"}, {"\u20BA", "TRY"},
      {"\u20AA", "ILS"}, {"fr.", "CHF"},    {"kr", "kr"},      {"kr.", "kr"},     {"z\u0142", "PLN"},
      {"k\u010D", "CZK"}};
  constexpr std::string_view kCodes =
      "aed ars aud brl cad chf clp cny cop czk dkk egp eur gbp hkd huf idr ils inr jpy kes krw mxn myr ngn "
      "nok nzd "
      "php pln ron rub sar sek sgd thb try twd uah usd vnd zar";
  for (const auto& [sign, code] : kSigns) {
    if (text == sign) return std::string(code);
  }
  if (text.size() != 3 || text.find(' ') != kNone || kCodes.find(text) == kNone) return {};
  return ascii_upper(text);
}

// A number's sign, digits with their marks, and exponent.
struct NumberParts {
  bool is_negative = false;
  std::string digits;
  std::string exponent;
};

NumberParts parts_of(std::string_view cell, std::string_view unit) {
  const std::string amount = unit == kMoney ? price_in(cell).amount : cleaned(cell);
  const std::string whole = ascii_lower(replaced(replaced(amount, "\u2212", "-"), "\u2019", "'"));
  std::string_view text = whole;
  if (text.ends_with(unit)) text = trimmed(text.substr(0, text.size() - unit.size()));
  if (text.starts_with('\'')) text.remove_prefix(1);
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  const size_t exponent = std::min(text.find('e'), text.size());
  return {is_negative, std::string(text.substr(0, exponent)), std::string(text.substr(exponent))};
}

// The last '.' or ',', if that character occurs only once; otherwise 0.
char last_single_mark(const std::string& digits) {
  const size_t last = digits.find_last_of(".,");
  return last != kNone && digits.find(digits[last]) == last ? digits[last] : '\0';
}

bool is_ambiguous(const NumberParts& parts) {
  const char mark = last_single_mark(parts.digits);
  return mark != 0 && parts.exponent.empty() && is_grouped(parts.digits, mark);
}

// `mark` is the decimal mark, or 0. Any other one must group thousands.
std::optional<double> value_of(const NumberParts& parts, char mark) {
  const size_t point = mark == 0 ? kNone : parts.digits.find(mark);
  std::string whole = parts.digits.substr(0, point);
  const std::string fraction = point == kNone ? "" : parts.digits.substr(point + 1);
  for (const char group : {'.', ',', ' ', '\''}) {
    if (is_grouped(whole, group)) std::erase(whole, group);
  }
  if (!is_digits(whole) || !is_digits(fraction) || (whole.empty() && fraction.empty())) return std::nullopt;
  const std::string text = "0" + whole + "." + fraction + "0" + parts.exponent;
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return parts.is_negative ? -value : value;
}

// Adds the cell's decimal mark to `marks`, unless the mark could also be a thousands separator.
void note_mark(std::string_view cell, std::string_view unit, std::set<char>& marks) {
  if (cell.find_first_of(".,") == kNone) return;
  const NumberParts parts = parts_of(cell, unit);
  const char mark = last_single_mark(parts.digits);
  if (mark != 0 && !is_ambiguous(parts) && value_of(parts, mark)) marks.insert(mark);
}

}  // namespace

std::string cleaned(std::string_view text) {
  if (is_ascii(text)) return std::string(trimmed(text));
  std::string plain = replaced(
      replaced(is_worth_composing(text) ? composed(text) : std::string(text), "\u00A0", " "), "\u202F", " ");
  for (const std::string_view unseen : {"\uFEFF", "\u200B"}) plain = replaced(plain, unseen, "");
  return std::string(trimmed(plain));
}

std::string shown(std::string_view cell) {
  constexpr size_t kBytesMax = 60;
  const size_t size = whole_characters(cell, kBytesMax).size();
  return "'" + std::string(cell.substr(0, size)) + (size < cell.size() ? "...'" : "'");
}

std::string text_cell(std::string_view text) {
  std::string cell = needs_apostrophe(text) ? "'" : "";
  for (size_t at = 0; at < text.size(); ++at)
    cell.append(1, text[at]).append(formula_follows(text, at) ? "'" : "");
  return cell;
}

std::string address_cell(std::string_view address) {
  return may_be_formula(address) ? text_cell(address) : std::string(address);
}

std::string text_in(std::string_view cell) {
  std::string text;
  for (size_t at = 0; at < cell.size(); ++at) {
    text += cell[at];
    if (formula_follows(cell, at) && cell[at + 1] == '\'') ++at;
  }
  return text.starts_with('\'') && needs_apostrophe(text.substr(1)) ? text.substr(1) : cleaned(text);
}

std::string number_cell(int64_t value, int decimals) {
  const auto places = static_cast<size_t>(decimals);
  std::string text = std::to_string(std::abs(value));
  text.insert(0, places + 1 - std::min(text.size(), places + 1), '0');
  text.insert(text.size() - places, ".");
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return value < 0 ? "-" + text : text;
}

std::optional<bool> boolean_in(std::string_view cell) {
  const std::string word = ascii_lower(cleaned(cell));
  const auto is_among = [&](std::string_view spellings) {
    return std::ranges::count(list_items(spellings), word) > 0;
  };
  // Spreadsheets write TRUE and FALSE in their user's language.
  if (is_among("true yes y 1 on enabled wahr vrai verdadero vero")) return true;
  if (is_among("false no n 0 off disabled falsch faux falso")) return false;
  return std::nullopt;
}

Price price_in(std::string_view cell) {
  const std::string whole = cleaned(cell);
  if (whole.find_first_not_of("0123456789.,") == kNone) return {whole, {}};
  const std::string lower = ascii_lower(whole);
  std::string_view text = lower;
  for (const std::string_view per : {"/gb", "/ gb", "per gb"}) {
    if (text.ends_with(per)) text = trimmed(text.substr(0, text.size() - per.size()));
  }
  size_t first = text.find_first_of(kDigits);
  if (first == kNone) return {whole, {}};
  // The point of "$.15" belongs to the amount, and that of "Fr.15" to the currency.
  if (first > 0 && (text[first - 1] == '.' || text[first - 1] == ',') &&
      currency_named(text.substr(0, first)).empty())
    --first;
  const size_t end = text.find_last_of(kDigits) + 1;
  const std::string_view before = trimmed(text.substr(0, first));
  std::string_view after = text.substr(end);
  if (after.starts_with(".-") || after.starts_with(",-")) after.remove_prefix(2);
  after = trimmed(after);
  std::string currency = currency_named(before.empty() ? after : before);
  if (currency.empty() || (!before.empty() && !after.empty())) return {std::string(text), {}};
  return {std::string(text.substr(first, end - first)), std::move(currency)};
}

std::string unambiguous_number(std::string number) {
  const size_t end = std::min(number.find_first_not_of("-.0123456789"), number.size());
  const size_t point = number.find('.');
  if (point != kNone && point + 4 == end && number.front() != '0') number.insert(end, "0");
  return number;
}

NumberColumn::NumberColumn(const Sheet& sheet, size_t column, std::string_view unit, bool has_thousands)
    : unit_(unit), has_thousands_(has_thousands) {
  const auto is_open = [&](const SheetRow& row) { return is_ambiguous(parts_of(row.cells[column], unit)); };
  if (!has_thousands || std::ranges::none_of(sheet.rows, is_open)) return;
  std::set<char> own;
  std::set<char> all;
  for (const SheetRow& row : sheet.rows) {
    note_mark(row.cells[column], unit, own);
    for (const size_t other : sheet.number_columns) note_mark(row.cells[other], unit, all);
  }
  if (own.size() == 1) column_mark_ = *own.begin();
  if (all.size() == 1) usual_mark_ = *all.begin();
  if (all.empty() && sheet.separator == ',') usual_mark_ = '.';
}

Result<double> NumberColumn::read(std::string_view cell) const {
  const NumberParts parts = parts_of(cell, unit_);
  char mark = last_single_mark(parts.digits);
  if (has_thousands_ && is_ambiguous(parts) && mark != column_mark_ && mark != usual_mark_) {
    if (column_mark_ == 0) {
      return Error::invalid(
          shown(cell) + " is ambiguous; write " + replaced(parts.digits, std::string(1, mark), "") + " if '" +
          mark + "' is a thousands separator, or " + parts.digits + "0 if it is a decimal separator");
    }
    mark = 0;
  }
  const std::optional<double> value = value_of(parts, mark);
  if (!value) return Error::invalid(shown(cell) + " is not a valid number");
  return *value;
}

}  // namespace patronus::sheets
