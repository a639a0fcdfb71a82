#include "io/storage/archive/xml.h"

#include <expat.h>

#include <charconv>
#include <climits>
#include <memory>

#include "io/base/json/utf8.h"

namespace patronus::backup {
namespace {

// S3 writes control characters in names as references, such as "&#1;", which XML 1.0 forbids. One such object
// must not make its folder unreadable. So they pass expat as the 32 code points from U+FDD0 on, which Unicode
// reserves for a program's internal use.
constexpr std::string_view kStandInPrefix = "\xef\xb7";
constexpr unsigned kFirstStandIn = 0x90;
constexpr unsigned kControlCharacters = 32;

std::string with_stand_ins(std::string_view text) {
  std::string out;
  for (size_t at = text.find("&#"); at != std::string_view::npos; at = text.find("&#")) {
    const bool is_hex = text.substr(at).starts_with("&#x");
    unsigned code = 0;
    const auto read = std::from_chars(text.data() + at + (is_hex ? 3 : 2), text.data() + text.size(), code,
                                      is_hex ? 16 : 10);
    const auto end = static_cast<size_t>(read.ptr - text.data());
    const bool is_control = code > 0 && code < kControlCharacters && text.substr(end).starts_with(';');
    const bool is_no_character = (code | 1U) == 0xffff;
    out += text.substr(0, is_control || is_no_character ? at : end);
    if (is_no_character) out += "&#xfffd";
    if (is_control) out.append(kStandInPrefix).push_back(static_cast<char>(kFirstStandIn + code));
    text.remove_prefix(is_control ? end + 1 : end);
  }
  out += text;
  return out;
}

// XML has no place for U+FFFE, U+FFFF and invalid UTF-8 either. Our own names have none, so U+FFFD will do.
std::string with_valid_characters(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::string_view one = text.substr(0, json::utf8_sequence(text, 0));
    out += one.empty() || one == "\xef\xbf\xbe" || one == "\xef\xbf\xbf" ? "\xef\xbf\xbd" : one;
    text.remove_prefix(one.empty() ? 1 : one.size());
  }
  return out;
}

std::string without_stand_ins(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const unsigned code = static_cast<unsigned char>(c) - kFirstStandIn;
    const bool is_control = code > 0 && code < kControlCharacters && out.ends_with(kStandInPrefix);
    if (is_control) out.resize(out.size() - kStandInPrefix.size());
    out.push_back(is_control ? static_cast<char>(code) : c);
  }
  return out;
}

bool is_xml_blank(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

// Builds the elements from expat's calls. A few calls may still follow a refusal.
struct XmlTree {
  XML_Parser parser;
  std::vector<XmlElement> open = {XmlElement{}};  // the first is the document
  size_t elements = 0;

  void refuse() const { XML_StopParser(parser, XML_FALSE); }

  static void begin(void* to, const char* name, const char** attributes) {
    auto& tree = *static_cast<XmlTree*>(to);
    if (tree.open.size() > kXmlDepthMax || ++tree.elements > kXmlElementsMax) tree.refuse();
    XmlElement& element = tree.open.emplace_back();
    element.name = name;
    for (; *attributes != nullptr; attributes += 2) {
      if (element.attributes.size() == kXmlAttributesMax) return tree.refuse();
      element.attributes.emplace_back(attributes[0], without_stand_ins(attributes[1]));
    }
  }

  // An element has text or children, not both.
  static void end(void* to, const char*) {
    auto& tree = *static_cast<XmlTree*>(to);
    XmlElement element = std::move(tree.open.back());
    tree.open.pop_back();
    if (!element.children.empty() && !is_xml_blank(element.text)) tree.refuse();
    element.text = element.children.empty() ? without_stand_ins(element.text) : "";
    tree.open.back().children.push_back(std::move(element));
  }

  static void text(void* to, const char* bytes, int size) {
    static_cast<XmlTree*>(to)->open.back().text.append(bytes, static_cast<size_t>(size));
  }

  // Gets what has no handler: the beginning of a DTD or of CDATA, comments and processing instructions.
  static void other(void* to, const char* bytes, int size) {
    if (!is_xml_blank({bytes, static_cast<size_t>(size)})) static_cast<XmlTree*>(to)->refuse();
  }
};

}  // namespace

const XmlElement* XmlElement::child(std::string_view wanted) const {
  const XmlElement* found = nullptr;
  for (const XmlElement& one : children) {
    if (one.name != wanted) continue;
    if (found != nullptr) return nullptr;
    found = &one;
  }
  return found;
}

std::string_view XmlElement::attribute(std::string_view wanted) const {
  for (const auto& [key, value] : attributes) {
    if (key == wanted) return value;
  }
  return {};
}

std::optional<XmlElement> parse_xml(std::string_view text) {
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate("UTF-8"),
                                                                            XML_ParserFree);
  const std::string input = with_stand_ins(with_valid_characters(text));
  if (!parser || input.size() > INT_MAX) return std::nullopt;
  XmlTree tree{parser.get()};
  XML_SetUserData(tree.parser, &tree);
  XML_SetXmlDeclHandler(tree.parser, [](void*, const char*, const char*, int) {});
  XML_SetElementHandler(tree.parser, XmlTree::begin, XmlTree::end);
  XML_SetCharacterDataHandler(tree.parser, XmlTree::text);
  XML_SetDefaultHandler(tree.parser, XmlTree::other);
  if (XML_Parse(tree.parser, input.data(), static_cast<int>(input.size()), XML_TRUE) != XML_STATUS_OK)
    return std::nullopt;
  return std::move(tree.open.front().children.front());
}

}  // namespace patronus::backup
