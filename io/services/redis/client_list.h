// CLIENT LIST and CLIENT KILL. The node that gets the command asks all nodes, and each selects among its own
// connections of the caller's application.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "core/base/result.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/connection.h"

namespace patronus::redis {

// A connection must match all conditions that are set.
struct ClientFilter {
  std::set<uint64_t> ids = {};
  std::optional<std::string> type = {};  // in lower case
  std::optional<std::string> address = {};
  std::optional<std::string> local_address = {};
  std::optional<std::string> user = {};
  int64_t least_age_s = 0;  // MAXAGE
  bool skips_caller = false;

  // `own`: the address of the connection's node.
  [[nodiscard]] bool selects(const Connection& connection, const Address& own, uint64_t caller_id,
                             Instant now) const;
};

// These read what follows CLIENT LIST or CLIENT KILL, or return an error for the client.
[[nodiscard]] Result<ClientFilter> read_list_filter(Words args);
[[nodiscard]] Result<ClientFilter> read_kill_filter(Words args);

// A line of CLIENT LIST.
[[nodiscard]] std::string describe_client(const Connection& connection, const Address& own, Instant now,
                                          WorkMeter& meter);

}  // namespace patronus::redis
