#include "io/protocols/http/entity_tag.h"

#include <algorithm>
#include <cstdint>

#include "io/protocols/http/syntax.h"

namespace patronus::http {
namespace {

// Any visible character except the quote, and bytes beyond ASCII.
bool is_tag_char(char c) {
  const auto byte = static_cast<uint8_t>(c);
  return byte == 0x21 || (byte >= 0x23 && byte != 0x7F);
}

std::optional<EntityTag> take_tag(std::string_view& text) {
  EntityTag tag;
  tag.is_weak = text.starts_with("W/");
  if (tag.is_weak) text.remove_prefix(2);
  if (!text.starts_with('"')) return std::nullopt;
  const size_t end = text.find('"', 1);
  if (end == std::string_view::npos) return std::nullopt;
  tag.text = text.substr(0, end + 1);
  if (!std::all_of(tag.text.begin() + 1, tag.text.end() - 1, is_tag_char)) return std::nullopt;
  text.remove_prefix(end + 1);
  return tag;
}

}  // namespace

bool EntityTags::has_strong(std::string_view current) const {
  return is_any || std::any_of(tags.begin(), tags.end(),
                               [&](const EntityTag& tag) { return !tag.is_weak && tag.text == current; });
}

bool EntityTags::has_weak(std::string_view current) const {
  return is_any ||
         std::any_of(tags.begin(), tags.end(), [&](const EntityTag& tag) { return tag.text == current; });
}

// Tags may contain commas, so the text can't simply be split at commas. Elements may be empty (RFC 9110
// section 5.6.1.2).
std::optional<EntityTags> parse_entity_tags(std::string_view text) {
  EntityTags parsed;
  text = trim(text);
  if (text == "*") {
    parsed.is_any = true;
    return parsed;
  }
  while (!text.empty()) {
    if (text.front() != ',') {
      std::optional<EntityTag> tag = take_tag(text);
      if (!tag) return std::nullopt;
      parsed.tags.push_back(std::move(*tag));
      text = trim(text);
      if (text.empty()) return parsed;
      if (text.front() != ',') return std::nullopt;
    }
    text = trim(text.substr(1));
  }
  return parsed;
}

}  // namespace patronus::http
