// Serializes responses.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/base/appender.h"
#include "io/protocols/http/message.h"

namespace patronus::http {

// The date in the format of RFC 9110 section 5.6.7; formatted again only when the second changes.
class DateText {
 public:
  // Valid until the next call. Times before 1970 or after 9999 are replaced by these limits.
  [[nodiscard]] std::string_view at(WallTime wall);

 private:
  static constexpr size_t kSize = 29;  // "Sun, 06 Nov 1994 08:49:37 GMT"
  std::array<char, kSize> text_{};
  int64_t second_ = -1;
};

struct AnswerFrame {
  bool is_head = false;         // the answer to a HEAD request: no body
  bool close = false;           // the last answer on its connection
  bool say_keep_alive = false;  // an HTTP/1.0 client must be told that the connection stays open
  std::optional<std::string_view> date;
};

// Appends the response to `out` (RFC 9112 sections 4 and 6). Omits headers with an invalid name and those
// that the connection sets itself. Control characters in a value become spaces, so that a value can't end its
// line.
void append_answer(std::string& out, const Response& answer, const AnswerFrame& frame);
// `name` is a token. Control characters in the value become spaces.
void add_header_line(Appender& out, std::string_view name, std::string_view value);
// Appends a part of a body whose length was not known at its beginning (RFC 9112 section 7.1); not empty.
void append_chunk(std::string& out, std::string_view part);
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";

}  // namespace patronus::http
