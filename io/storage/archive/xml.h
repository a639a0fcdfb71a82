// Parses the XML in responses of object storage: elements, attributes and text. It is strict, so that a
// truncated response isn't taken for a complete one, and doesn't support features that attackers use, such as
// entity definitions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace patronus::backup {

inline constexpr size_t kXmlElementsMax = 200'000;  // a page has about thirty for each name
inline constexpr size_t kXmlDepthMax = 16;
inline constexpr size_t kXmlAttributesMax = 16;  // for each element

struct XmlElement {
  std::string name;
  std::string text;  // only of an element without children
  std::vector<std::pair<std::string, std::string>> attributes;
  std::vector<XmlElement> children;

  // The only child with this name; null if there is none or more than one.
  const XmlElement* child(std::string_view wanted) const;
  // Empty if there is no such attribute.
  std::string_view attribute(std::string_view wanted) const;
};

// Nullopt if the text isn't valid, too large or too deep.
[[nodiscard]] std::optional<XmlElement> parse_xml(std::string_view text);

}  // namespace patronus::backup
