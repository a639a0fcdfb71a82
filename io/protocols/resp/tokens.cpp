#include "io/protocols/resp/tokens.h"

#include <charconv>

#include "core/base/limits.h"

namespace patronus::resp {

Token take_token(std::string_view& bytes) {
  const std::optional<Line> line = first_line(bytes);
  if (!line) return {bytes.size() > limits::kMiB ? Token::kMalformed : Token::kIncomplete};
  if (line->text.empty() || line->bytes != line->text.size() + kLineEnd.size()) return {Token::kMalformed};
  Token token{line->text.front(), line->text.substr(1)};
  const auto is_one_of = [&](std::string_view types) { return types.contains(token.type); };
  if (!is_one_of("+-_#,(")) {
    const char* end = token.text.data() + token.text.size();
    const auto read = std::from_chars(end - token.text.size(), end, token.number);
    if (!is_one_of(":$=*%~>") || read.ec != std::errc() || read.ptr != end) return {Token::kMalformed};
    if (token.text.starts_with('-') && token.type != ':') {
      if (!is_one_of("$*")) return {Token::kMalformed};
      token = {Token::kAbsent};
    }
  }
  std::string_view rest = bytes.substr(line->bytes);
  if (is_one_of("$=")) {
    const auto size = static_cast<size_t>(token.number);
    if (rest.size() < size + kLineEnd.size()) return {Token::kIncomplete};
    if (!rest.substr(size).starts_with(kLineEnd)) return {Token::kMalformed};
    token.text = rest.substr(0, size);
    rest.remove_prefix(size + kLineEnd.size());
  }
  bytes = rest;
  return token;
}

}  // namespace patronus::resp
