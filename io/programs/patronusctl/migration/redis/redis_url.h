// redis://user:password@host:port/database, or rediss:// for TLS.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace patronus::ctl::moving {

struct RedisUrl {
  bool has_tls = false;
  std::string user;
  std::string password;
  std::string address;  // host:port
  std::optional<int64_t> database;
};

// The error repeats nothing of the text, since any part of it may be a misplaced password.
Result<RedisUrl> parse_redis_url(std::string_view text);

}  // namespace patronus::ctl::moving
