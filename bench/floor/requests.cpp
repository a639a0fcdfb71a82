#include "bench/floor/requests.h"

#include <charconv>
#include <string>

namespace patronus::floor {
namespace {

constexpr size_t kNowhere = std::string_view::npos;

size_t number_at(std::string_view text, size_t at) {
  size_t number = 0;
  std::from_chars(text.data() + at, text.data() + text.size(), number);
  return number;
}

std::optional<Request> http_request(std::string_view input) {
  static const std::string kValue = "HTTP/1.1 200 OK\r\nContent-Length: 256\r\n\r\n" + std::string(256, 'x');
  constexpr std::string_view kWritten = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
  constexpr std::string_view kLength = "Content-Length: ";
  const size_t head_end = input.find("\r\n\r\n");
  if (head_end == kNowhere) return std::nullopt;
  const size_t body = head_end + 4;
  const size_t length_at = input.starts_with("PUT") ? input.rfind(kLength, head_end) : kNowhere;
  if (length_at == kNowhere) return Request{Request::Kind::kRead, body, {}, kValue};
  const size_t length = number_at(input, length_at + kLength.size());
  if (input.size() - body < length) return std::nullopt;
  return Request{Request::Kind::kWrite, body + length, input.substr(body, length), kWritten};
}

std::optional<Request> redis_request(std::string_view input) {
  static const std::string kValue = "$256\r\n" + std::string(256, 'x') + "\r\n";
  std::string_view command;
  std::string_view last;
  size_t line_end = input.find('\n');
  for (size_t words = number_at(input, 1); words > 0; --words) {
    const size_t length_end = line_end == kNowhere ? kNowhere : input.find('\n', line_end + 2);
    if (length_end == kNowhere) return std::nullopt;
    const size_t length = number_at(input, line_end + 2);
    if (length >= input.size() || length_end + length + 2 >= input.size()) return std::nullopt;
    last = input.substr(length_end + 1, length);
    if (command.empty()) command = last;
    line_end = length_end + length + 2;
  }
  if (line_end == kNowhere) return std::nullopt;
  if (command == "SET") return Request{Request::Kind::kWrite, line_end + 1, last, "+OK\r\n"};
  if (command == "GET") return Request{Request::Kind::kRead, line_end + 1, {}, kValue};
  return Request{Request::Kind::kOther, line_end + 1, {}, "-ERR only SET and GET are known\r\n"};
}

}  // namespace

std::optional<Request> first_request(std::string_view input) {
  return input.starts_with('*') ? redis_request(input) : http_request(input);
}

}  // namespace patronus::floor
