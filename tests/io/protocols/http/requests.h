// Requests and responses for tests of a connection.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "io/protocols/http/connection.h"

namespace patronus::http::requests {

using std::chrono::seconds;

inline constexpr WallTime kWall{784111777000};  // Sun, 06 Nov 1994 08:49:37 GMT
inline constexpr std::string_view kDate = "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\n";

inline Instant at(int64_t s) { return Instant{0} + seconds(s); }

inline std::string get(std::string_view path, std::string_view headers = "") {
  return "GET " + std::string(path) + " HTTP/1.1\r\nHost: h\r\n" + std::string(headers) + "\r\n";
}

inline Response text(std::string_view body) {
  Response r;
  r.body = body;
  return r;
}

// What the owner of the connection does with its output.
inline std::string write(Connection& c, Instant now = Instant{0}) {
  std::string out = c.take_output();
  c.on_written(now, out.size());
  return out;
}

inline void answer(Connection& c, StreamId id, std::string_view body = "x", Instant now = Instant{0}) {
  c.respond(now, kWall, id, text(body));
}

}  // namespace patronus::http::requests
