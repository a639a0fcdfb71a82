#include "sim/scenarios/procedures/talks.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <optional>

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kTalkPatience = 10s;
constexpr int64_t kDateSecondsMax = 5;  // the age of an answer when a trial looks at it

std::string date_line(int64_t unix_seconds) {
  const std::time_t seconds = unix_seconds;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  const size_t size =
      std::strftime(text.data(), text.size(), "\r\nDate: %a, %d %b %Y %H:%M:%S GMT\r\n", &parts);
  return {text.data(), size};
}

// Removes a response from the front of the received text. Interim responses, those to HEAD and 304 have no
// body, whatever their length says.
std::optional<HttpAnswer> take_next(std::string& heard, bool is_head) {
  const size_t end = heard.find("\r\n\r\n");
  if (end == std::string::npos) return std::nullopt;
  const uint64_t status = heard.starts_with("HTTP/1.1 ") ? number_after(heard, "HTTP/1.1 ") : 0;
  if (!is_head && status >= 200 && status != 304) return take_answer(heard);
  HttpAnswer answer{static_cast<int>(status), heard.substr(0, end + 2), ""};
  heard.erase(0, end + 4);
  return answer;
}

}  // namespace

bool TalkTrials::within(Duration patience, const std::function<bool()>& holds) {
  const Instant limit = events_.now() + patience;
  events_.at(limit, [] {});
  while (!holds()) {
    if (events_.now() >= limit) return false;
    events_.step();
  }
  return true;
}

void TalkTrials::speak(Talk& talk, const std::string& text, size_t piece_max) {
  if (!within(kTalkPatience, [&] { return talk.is_open(); })) fail("a node accepts no connection");
  for (size_t at = 0; at < text.size();) {
    const std::string piece = text.substr(at, 1 + tape_.choose(static_cast<uint32_t>(piece_max)));
    talk.say(piece);
    at += piece.size();
    if (tape_.chance(50)) pass(tape_.between(0ms, 5ms));
  }
}

HttpAnswer TalkTrials::hear(Talk& talk, std::string_view what, bool is_head) {
  std::optional<HttpAnswer> answer;
  const auto is_over = [&] {
    if (!answer) answer = take_next(talk.heard(), is_head);
    return answer || talk.has_ended();
  };
  if (!within(kTalkPatience, is_over) || !answer) {
    fail(std::string(what) + " is not answered" + (talk.has_ended() ? ", and the connection has ended" : "") +
         "; there is " + talk.heard().substr(0, 300));
  }
  return std::move(*answer);
}

void TalkTrials::expect_end(Talk& talk, std::string_view what) {
  if (!within(kTalkPatience, [&] { return talk.has_ended(); }))
    fail("a connection stays open after " + std::string(what));
  if (!talk.heard().empty())
    fail("after " + std::string(what) + " there is one more answer: " + talk.heard().substr(0, 300));
}

void TalkTrials::expect_whole(const HttpAnswer& answer, int status, const Host& node, std::string_view what,
                              const std::string& id) const {
  expect(answer, status, what);
  const auto demand = [&](const std::string& line) {
    if (answer.headers.find("\r\n" + line) == std::string::npos)
      fail(std::string(what) + " is answered without " + line + ": " + answer.headers);
  };
  demand("X-Request-Id: " + id + (id.empty() ? "" : "\r\n"));
  demand("X-Patronus-Node: " + node.name() + "\r\n");
  for (const char* name : {"X-Patronus-Revision: ", "Cache-Control: ", "X-Content-Type-Options: nosniff\r\n"})
    demand(name);
  const int64_t now = node.clock().wall.unix_ms / 1000;
  bool is_dated = false;
  for (int64_t age = 0; age <= kDateSecondsMax && !is_dated; ++age)
    is_dated = answer.headers.find(date_line(now - age)) != std::string::npos;
  if (!is_dated)
    fail(std::string(what) + " is answered with another date than" + date_line(now) + answer.headers);
  if (status < 400 || answer.body.empty()) return;
  demand("Content-Type: application/problem+json\r\n");
  const std::string told = text_between(answer.headers, "X-Request-Id: ", "\r\n");
  if (number_after(answer.body, "\"status\":") != static_cast<uint64_t>(status) ||
      text_between(answer.body, "\"request_id\":\"", "\"") != told)
    fail(std::string(what) + " is refused with another status or id in the body: " + answer.headers +
         answer.body);
}

}  // namespace patronus::sim
