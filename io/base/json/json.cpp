#include "io/base/json/json.h"

#include <exception>
#include <optional>
#include <utility>

#include "io/base/json/validator.h"

namespace patronus::json {
namespace {

Result<picojson::value, Error> parse_valid(std::string_view text) {
  // The validator has already refused all invalid text. Check picojson's result all the same: attackers use
  // differences between two parsers to get around checks.
  try {
    picojson::value value;
    std::string refusal;
    const char* const end = picojson::parse(value, text.data(), text.data() + text.size(), &refusal);
    if (!refusal.empty()) return Error{"invalid JSON", static_cast<size_t>(end - text.data())};
    return value;
  } catch (const std::bad_alloc&) {
    throw;
  } catch (const std::exception& e) {
    return Error{e.what(), 0};
  }
}

}  // namespace

Result<picojson::value, Error> parse(std::string_view text, const ParseLimits& limits) {
  if (std::optional<Error> error = validate(text, limits)) return *std::move(error);
  return parse_valid(text);
}

Result<picojson::value, Error> take_value(std::string_view& text) {
  const size_t size = TRY(validate_first(text, {}));
  const std::string_view first = text.substr(0, size);
  text.remove_prefix(first.size());
  return parse_valid(first);
}

std::string_view without_mark(std::string_view text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

}  // namespace patronus::json
