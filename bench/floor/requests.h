// Finds where a request of HTTP or of the Redis protocol ends, and nothing more. Only what patronus-load and
// redis-benchmark send is understood.
#pragma once

#include <optional>
#include <string_view>

namespace patronus::floor {

struct Request {
  enum class Kind { kWrite, kRead, kOther };

  Kind kind = Kind::kOther;
  size_t bytes = 0;           // of the whole request
  std::string_view value;     // of a write; part of the input
  std::string_view response;  // a constant; that of a read has a value of 256 bytes
};

// Nullopt while the first request in `input` is incomplete.
[[nodiscard]] std::optional<Request> first_request(std::string_view input);

}  // namespace patronus::floor
