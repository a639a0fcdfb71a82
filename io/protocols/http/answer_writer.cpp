#include "io/protocols/http/answer_writer.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include "io/protocols/http/syntax.h"

namespace patronus::http {
namespace {

void put_digits(char* at, int64_t value, int width) {
  for (int i = width - 1; i >= 0; --i) {
    at[i] = static_cast<char>('0' + value % 10);
    value /= 10;
  }
}

bool is_own_header(std::string_view name) {
  return equals_ignoring_case(name, "content-length") || equals_ignoring_case(name, "connection") ||
         equals_ignoring_case(name, "date") || equals_ignoring_case(name, "transfer-encoding");
}

// Of the status line, and the headers that the connection sets itself.
constexpr size_t kUsualHeadBytes = 160;

char without_control(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F ? ' ' : c; }

}  // namespace

std::string_view DateText::at(WallTime wall) {
  constexpr int64_t kLastSecond = 253402300799;  // the end of the year 9999
  constexpr std::string_view kDays = "SunMonTueWedThuFriSat";
  constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
  const int64_t second = std::clamp<int64_t>(wall.unix_ms / 1000, 0, kLastSecond);
  if (second == second_) return {text_.data(), text_.size()};
  second_ = second;
  const std::chrono::sys_days day{std::chrono::days(static_cast<int>(second / 86400))};
  const std::chrono::year_month_day date(day);
  const int64_t in_day = second % 86400;
  std::copy_n("Sun, 06 Nov 1994 08:49:37 GMT", kSize, text_.begin());
  std::copy_n(kDays.begin() + size_t{3} * std::chrono::weekday(day).c_encoding(), 3, text_.begin());
  put_digits(&text_[5], static_cast<unsigned>(date.day()), 2);
  std::copy_n(kMonths.begin() + size_t{3} * (static_cast<unsigned>(date.month()) - 1), 3, &text_[8]);
  put_digits(&text_[12], static_cast<int>(date.year()), 4);
  put_digits(&text_[17], in_day / 3600, 2);
  put_digits(&text_[20], in_day / 60 % 60, 2);
  put_digits(&text_[23], in_day % 60, 2);
  return {text_.data(), text_.size()};
}

void add_header_line(Appender& out, std::string_view name, std::string_view value) {
  char* at = std::copy_n(name.data(), name.size(), out.extend(name.size() + value.size() + 4).data());
  at = std::copy_n(": ", 2, at);
  at = std::transform(value.begin(), value.end(), at, [](char c) { return without_control(c); });
  std::copy_n("\r\n", 2, at);
}

void append_answer(std::string& out, const Response& answer, const AnswerFrame& frame) {
  if (answer.is_bare) return void(out.append(answer.body));
  const bool upgrades = answer.status == 101 && answer.streams;
  const int status = upgrades || (answer.status >= 200 && answer.status <= 999) ? answer.status : 500;
  const bool is_bodiless = status == 204 || status == 205 || status == 304;
  const bool in_chunks = answer.streams && !upgrades && !frame.is_head && !frame.say_keep_alive;
  size_t head_bytes = kUsualHeadBytes + answer.header_lines.size();
  for (const Header& header : answer.headers) head_bytes += header.name.size() + header.value.size() + 4;
  const size_t estimate = head_bytes + (frame.is_head ? 0 : answer.body.size());
  // Grow at least by doubling: reserving the exact size would copy the buffer for each response.
  if (out.capacity() - out.size() < estimate)
    out.reserve(std::max(out.size() + estimate, out.capacity() * 2));
  {
    Appender head(out, head_bytes);
    head.add("HTTP/1.1 ").add_number(static_cast<uint64_t>(status)).add(" ");
    head.add(reason_phrase(status)).add("\r\n");
    for (const auto& [name, value] : answer.headers) {
      if (is_token(name) && !is_own_header(name)) add_header_line(head, name, value);
    }
    head.add(answer.header_lines);
    if (in_chunks) head.add("Transfer-Encoding: chunked\r\n");
    // In a 304, Content-Length would be that of the full response (RFC 9110 section 8.6). Without a body it
    // is unknown.
    if (!answer.streams && status != 204 && (status != 304 || !answer.body.empty()))
      head.add("Content-Length: ").add_number(status == 205 ? 0 : answer.body.size()).add("\r\n");
    if (frame.date) head.add("Date: ").add(*frame.date).add("\r\n");
    // A streamed body doesn't announce that the connection closes after it. Python's HTTP client would give
    // away its socket, and Patroni could not end a watch that hangs: after a partition it acted on an old
    // state, beside the new primary.
    if (upgrades) {
      head.add("Connection: Upgrade\r\n");
    } else if (frame.close && !in_chunks) {
      head.add("Connection: close\r\n");
    } else if (frame.say_keep_alive && !frame.close) {
      head.add("Connection: keep-alive\r\n");
    }
    head.add("\r\n");
  }
  if (frame.is_head || is_bodiless) return;
  if (in_chunks) {
    if (!answer.body.empty()) append_chunk(out, answer.body);
  } else {
    out.append(answer.body);
  }
}

void append_chunk(std::string& out, std::string_view part) {
  std::array<char, 16> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), part.size(), 16).ptr;
  out.append(digits.data(), end).append("\r\n").append(part).append("\r\n");
}

}  // namespace patronus::http
