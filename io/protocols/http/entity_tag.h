// Entity tags: the values of If-Match and If-None-Match (RFC 9110 sections 8.8.3 and 13.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::http {

struct EntityTag {
  std::string text;  // with its quotes, without W/
  bool is_weak = false;
};

struct EntityTags {
  bool is_any = false;  // "*": matches anything that exists
  std::vector<EntityTag> tags;

  // Whether `current`, a strong tag as in an ETag header, matches. If-Match needs the strong comparison, in
  // which weak tags never match; If-None-Match needs the weak one (RFC 9110 section 8.8.3.2).
  [[nodiscard]] bool has_strong(std::string_view current) const;
  [[nodiscard]] bool has_weak(std::string_view current) const;
};

[[nodiscard]] std::optional<EntityTags> parse_entity_tags(std::string_view text);

}  // namespace patronus::http
