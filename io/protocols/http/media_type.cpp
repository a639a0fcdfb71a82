#include "io/protocols/http/media_type.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/protocols/http/syntax.h"

namespace patronus::http {

std::optional<MediaType> parse_media_type(std::string_view text) {
  text = trim(text);
  const std::string_view whole = text;
  const std::string_view type = take_token(text);
  if (type.empty() || !text.starts_with('/')) return std::nullopt;
  text.remove_prefix(1);
  const std::string_view subtype = take_token(text);
  if (subtype.empty()) return std::nullopt;
  MediaType parsed{ascii_lower(whole.substr(0, type.size() + 1 + subtype.size())), {}};
  while (true) {
    text = trim(text);
    if (text.empty()) return parsed;
    if (text.front() != ';') return std::nullopt;
    text = trim(text.substr(1));
    const std::string_view name = take_token(text);
    if (name.empty()) continue;  // a semicolon may have nothing after it
    if (!text.starts_with('=')) return std::nullopt;
    text.remove_prefix(1);
    std::optional<std::string> value = take_token_or_string(text);
    if (!value) return std::nullopt;
    parsed.parameters.push_back({ascii_lower(name), std::move(*value)});
  }
}

bool is_json(std::string_view content_type) {
  const std::optional<MediaType> parsed = parse_media_type(content_type);
  return parsed && parsed->type == "application/json" &&
         std::all_of(parsed->parameters.begin(), parsed->parameters.end(),
                     [](const MediaType::Parameter& one) {
                       return one.name != "charset" || equals_ignoring_case(one.value, "utf-8");
                     });
}

}  // namespace patronus::http
