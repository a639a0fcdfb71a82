// Where applications reach the ports for Redis and etcd clients.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

// The name and ID of the token that patronusd --dev --no-password creates. Other token IDs are hashes of
// secrets.
inline constexpr std::string_view kNoPasswordToken = "no-password";

struct AccessPoint {
  BODY("AccessPoint");
  bool FIELD(on, "Whether any running node is listening on this port.");
  std::string FIELD(url, kOrNull,
                    "URL for clients that accept a single address. Contains no user name or password.");
  std::vector<std::string> FIELD(
      endpoints,
      "URLs for clients that accept multiple addresses: the load balancer URL if there is one, "
      "otherwise the node URLs.");
  std::vector<std::string> FIELD(nodes, "The URLs of the nodes.");
  bool FIELD(tls, "Whether url uses TLS and therefore requires the CA certificate.");
  std::string FIELD(how_to_turn_on, kOrNull,
                    "Human-readable instructions for enabling the port, if it is disabled.");
  std::string FIELD(advice, kOrNull,
                    "Human-readable description of any remaining setup steps for this port.");
};

struct AccessPoints {
  BODY();
  AccessPoint FIELD(redis);
  AccessPoint FIELD(etcd, "The etcd gRPC API.");
};

constexpr Route<AccessPoints> kGetAccessPoints{"/api/v1/access-points"};

}  // namespace patronus::contract
