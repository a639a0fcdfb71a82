#include "io/protocols/resp/words.h"

#include <charconv>

namespace patronus::redis {
namespace {

constexpr std::string_view kBlanks = " \t\r\n\v\f";

bool is_blank(char c) { return c == '\0' || kBlanks.find(c) != std::string_view::npos; }

// Reads what follows a backslash in double quotes, and moves `at` behind it.
char unescape(std::string_view line, size_t& at) {
  const char c = line[at++];
  if (c == 'x' && line.size() - at >= 2) {
    unsigned char byte = 0;
    const char* digits = line.data() + at;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      at += 2;
      return static_cast<char>(byte);
    }
  }
  constexpr std::string_view kNames = "nrtba";
  constexpr std::string_view kValues = "\n\r\t\b\a";
  const size_t known = kNames.find(c);
  return known == std::string_view::npos ? c : kValues[known];
}

// Reads a quoted text up to its end, and moves `at` behind that. False if there is no end, or no blank after
// it.
bool read_quoted(std::string_view line, size_t& at, std::string& word) {
  const char quote = line[at++];
  while (at < line.size() && line[at] != quote) {
    const bool is_escape = line[at] == '\\' && at + 1 < line.size();
    if (is_escape && quote == '"') {
      word += unescape(line, ++at);
    } else {
      if (is_escape && line[at + 1] == '\'') ++at;  // the only escape in single quotes
      word += line[at++];
    }
  }
  return at < line.size() && (++at == line.size() || is_blank(line[at]));
}

}  // namespace

std::optional<std::vector<std::string>> split_words(std::string_view line) {
  std::vector<std::string> words;
  for (size_t at = 0;;) {
    while (at < line.size() && is_blank(line[at])) ++at;
    if (at == line.size()) return words;
    std::string& word = words.emplace_back();
    while (at < line.size() && !is_blank(line[at])) {
      if (line[at] != '"' && line[at] != '\'') {
        word += line[at++];
      } else if (!read_quoted(line, at, word)) {
        return std::nullopt;
      }
    }
  }
}

}  // namespace patronus::redis
