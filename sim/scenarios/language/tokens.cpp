#include "sim/scenarios/language/tokens.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "io/base/json/utf8.h"
#include "io/base/text.h"
#include "sim/scenarios/language/scenario.h"

namespace patronus::sim::language {
namespace {

// What word processors and web pages put in the place of blanks, quotes and arrows.
constexpr std::pair<std::string_view, std::string_view> kLookAlikes[] = {
    {"\t", " "},    {"\r", " "},    {"\u00a0", " "},  {"\u202f", " "},  {"\u2009", " "},  {"\u3000", " "},
    {"\u200b", ""}, {"\ufeff", ""}, {"\u201c", "\""}, {"\u201d", "\""}, {"\u201e", "\""}, {"\u2192", "->"}};

std::string without_look_alikes(std::string_view raw) {
  std::string text(raw);
  for (const auto& [from, to] : kLookAlikes) {
    for (size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
      text.replace(at, from.size(), to);
  }
  return text;
}

size_t sign_length(std::string_view rest) {
  if (rest.starts_with("->")) return 2;
  return rest.starts_with('|') || rest.starts_with('=') || rest.starts_with(',') ? 1 : 0;
}

size_t token_length(std::string_view rest) {
  if (const size_t sign = sign_length(rest); sign > 0) return sign;
  if (rest.front() == '"') {
    const size_t closing = rest.find('"', 1);
    if (closing == std::string_view::npos) throw BadLine("the closing quote is missing");
    return closing + 1;
  }
  size_t length = 0;
  while (length < rest.size() && rest[length] != ' ' && rest[length] != '#' &&
         sign_length(rest.substr(length)) == 0)
    ++length;
  return length;
}

// Insertions, deletions, replacements, and swaps of neighbours.
size_t edits_between(const std::string& a, const std::string& b) {
  std::vector edits(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      size_t& least = edits[i][j];
      least = std::max(i, j);
      if (i == 0 || j == 0) continue;
      least = std::min(
          {edits[i - 1][j] + 1, edits[i][j - 1] + 1, edits[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        least = std::min(least, edits[i - 2][j - 2] + 1);
    }
  }
  return edits[a.size()][b.size()];
}

}  // namespace

Line split_line(std::string_view raw) {
  const std::string text = without_look_alikes(raw);
  Line line;
  for (std::string_view rest = trimmed(text); !rest.empty() && rest.front() != '#';) {
    const std::string_view word = rest.substr(0, token_length(rest));
    const bool is_quoted = word.front() == '"';
    line.tokens.push_back({std::string(is_quoted ? word.substr(1, word.size() - 2) : word),
                           is_quoted ? std::string() : ascii_lower(word)});
    rest.remove_prefix(word.size());
    line.text += std::string(word) + (rest.starts_with(' ') ? " " : "");
    rest = trimmed(rest);
  }
  line.text = std::string(trimmed(line.text));
  if (line.text.size() > kLineBytesMax)
    throw BadLine("the statement has more than " + std::to_string(kLineBytesMax) + " bytes");
  const bool has_controls =
      std::ranges::any_of(line.text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (has_controls || !json::is_valid_utf8(line.text))
    throw BadLine("the line has control characters or is not UTF-8; save the file as plain text in UTF-8");
  return line;
}

std::string nearest_word(const std::string& word, const std::set<std::string>& known) {
  std::string nearest;
  size_t least = std::min<size_t>(word.size() / 3, 2) + 1;
  for (const std::string& candidate : known) {
    const size_t edits = edits_between(word, candidate);
    if (edits == 0 || edits >= least) continue;
    least = edits;
    nearest = candidate;
  }
  return nearest;
}

}  // namespace patronus::sim::language
