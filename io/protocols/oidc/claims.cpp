#include "io/protocols/oidc/claims.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "io/base/json/json.h"
#include "io/base/unicode.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::oidc {

Claims object_in(std::string_view text) {
  auto parsed = json::parse(json::without_mark(text), {.depth_max = 16, .takes_large_integers = true});
  return parsed.ok() && parsed->is<picojson::object>() ? *std::move(parsed) : Claims();
}

const Claims& claim(const Claims& claims, const std::string& name) {
  static const Claims kMissing;
  return claims.is<picojson::object>() ? claims.get(name) : kMissing;
}

std::string text_claim(const Claims& claims, const std::string& name) {
  const Claims& value = claim(claims, name);
  return value.is<std::string>() ? value.get<std::string>() : std::string();
}

Texts texts_in(const Claims& value) {
  if (value.is<std::string>()) return {value.get<std::string>()};
  Texts texts;
  if (!value.is<picojson::array>()) return texts;
  for (const Claims& item : value.get<picojson::array>()) {
    if (item.is<std::string>()) texts.push_back(item.get<std::string>());
  }
  return texts;
}

std::optional<bool> flag_claim(const Claims& claims, const std::string& name) {
  const Claims& value = claim(claims, name);
  if (value.is<picojson::null>()) return std::nullopt;
  return ascii_lower(value.to_str()) == "true" || value.to_str() == "1";
}

bool has_text(const Texts& texts, std::string_view text) { return std::ranges::count(texts, text) > 0; }

std::string cited(std::string_view text) {
  const std::string_view excerpt =
      text.substr(0, std::min(text.find_first_of("\r\n"), limits::kProviderQuoteBytesMax));
  return "'" + for_terminal(excerpt) + (excerpt.size() < text.size() ? "...'" : "'");
}

}  // namespace patronus::oidc
