// Media types in Content-Type headers (RFC 9110 section 8.3.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::http {

struct MediaType {
  struct Parameter {
    std::string name;   // in lower case
    std::string value;  // without quotes
  };

  std::string type;  // such as "text/html", in lower case
  std::vector<Parameter> parameters;
};

[[nodiscard]] std::optional<MediaType> parse_media_type(std::string_view text);

// Whether this Content-Type is JSON in UTF-8. JSON in another character set would be misread.
[[nodiscard]] bool is_json(std::string_view content_type);

}  // namespace patronus::http
