// A connection to a Redis server.
#pragma once

#include <memory>

#include "core/base/time.h"
#include "io/programs/patronusctl/client/raw_connection.h"
#include "io/programs/patronusctl/migration/redis/redis_url.h"
#include "io/programs/patronusctl/migration/redis/side.h"

namespace patronus::ctl::moving {

// Connects and logs in. `timeout` is how long the server may be silent.
[[nodiscard]] std::unique_ptr<Side> server_side(const RedisUrl& url, const TlsFiles& tls, Duration timeout);

}  // namespace patronus::ctl::moving
