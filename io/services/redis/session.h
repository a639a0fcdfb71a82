// What a node knows of a Redis client: who it is, and what it has chosen for its connection.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/result.h"
#include "io/base/values/address.h"
#include "io/node/activity/query.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/gateway.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/tracking.h"

namespace patronus::redis {

// Of database 0, for tokens that have no databases of their own.
inline constexpr std::string_view kSharedNamespace = "redis";

// CLIENT REPLY.
enum class Replies : uint8_t { kOn, kOff, kSkipsTwo, kSkipsOne };

struct Session {
  uint64_t id = 0;
  Caller caller = {};     // a program; without a user if the client is unknown
  std::string user = {};  // its token's name
  std::string lost_token = {};  // the id of the token that has stopped working for this connection
  std::string first_namespace{kSharedNamespace};
  int protocol = 2;
  int64_t database = 0;
  std::string name = {};     // CLIENT SETNAME
  std::string library = {};  // CLIENT SETINFO: its name, a blank, and its version
  std::string master = {};   // that it has asked a Sentinel for
  Replies replies = Replies::kOn;
  Tracking tracking = {};
  // CLIENT NO-TOUCH and READONLY. Only CLIENT LIST shows them: no read changes what is evicted, and every
  // node serves reads.
  bool is_no_touch = false;
  bool is_read_only = false;

  bool is_known() const { return !caller.user.empty(); }
  // The namespace of the keys that it uses.
  std::string ns() const { return redis_database(first_namespace, database); }
};

inline constexpr std::string_view kNoLeader =
    "CLUSTERDOWN the cluster has no leader, so the command was not executed; try again";

// What a connection gets instead until the cluster has served it. Clients that connect again wait for a Redis
// that says this.
inline constexpr std::string_view kLoading =
    "LOADING the cluster has no leader, so the command was not executed; try again";
inline constexpr std::string_view kNoAuthentication = "NOAUTH Authentication required.";

// The release of Redis whose commands a node has. Clients choose their commands by it.
inline constexpr std::string_view kRedisVersion = "7.4.0";

// Why the client may not use this command in this database; nullopt if it may.
[[nodiscard]] std::optional<std::string> obstacle(const Gateway& gateway, const Session& session,
                                                  const CommandInfo& info, int64_t database, Now now);

// AUTH, or HELLO.
struct Greeting {
  struct Credentials {
    std::string name;
    std::string secret;
  };
  std::optional<Credentials> credentials;
  // Of HELLO.
  std::optional<int> protocol;
  std::optional<std::string> client_name;
};
// Returns an error if the words have no meaning.
[[nodiscard]] Result<Greeting> read_greeting(bool is_auth, const std::vector<std::string>& words);

inline constexpr std::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";

struct Connection;
class MemoryPeaks;
class Tracker;

// For the commands that a node answers by itself.
struct ServerView {
  const Gateway& gateway;
  std::string_view version;
  const Address& address;  // of the port that the client uses
  size_t clients_max = 0;
  Duration uptime{};
  bool serves = false;  // clients should use this node
  Now now;
  const Connection& own;
  // The reports of all nodes about the caller's application. If it returns null, the command must return
  // without a reply: it has got an error, or is called again when the reports are there.
  std::function<const activity::Gathered*(activity::Query&&)> ask_nodes;
  Tracker& tracker;
  MemoryPeaks& peaks;
};

// Replies with an error and returns true if the caller may not write its database 0.
[[nodiscard]] bool refuse_unless_writer(const Asked& asked, std::string_view command);

void answer_hello(const Greeting& greeting, Connection& client);

}  // namespace patronus::redis
