// One end of a copy: a Redis server, or an application's namespaces in the cluster. All calls may throw Stop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/programs/patronusctl/redis/resp.h"

namespace patronus::ctl::moving {

using Commands = std::vector<Command>;
using Replies = std::vector<Reply>;

class Side {
 public:
  Side() = default;
  Side(const Side&) = delete;
  Side& operator=(const Side&) = delete;
  virtual ~Side() = default;

  // Those that have keys.
  [[nodiscard]] virtual std::vector<int64_t> databases() = 0;
  // Fails if it has no such database.
  virtual Result<> select(int64_t database) = 0;
  // They return a reply for each command.
  [[nodiscard]] virtual Replies read(const Commands& commands) = 0;
  [[nodiscard]] virtual Replies write(const Commands& commands) = 0;

  // Why it can't store this key. `bytes` is the size of a string, and 0 for other types.
  [[nodiscard]] virtual std::optional<std::string> refusal(std::string_view key, size_t bytes) const = 0;
  [[nodiscard]] virtual int64_t ttl_ms_max() const = 0;
  // Whether XSETID takes more than the last id.
  [[nodiscard]] virtual bool has_stream_counters() const = 0;
  // Whether single fields of hashes may expire in the selected database.
  [[nodiscard]] virtual bool has_expiring_fields() const = 0;

  [[nodiscard]] Reply read_one(const Command& command) { return std::move(read({command}).front()); }
};

}  // namespace patronus::ctl::moving
