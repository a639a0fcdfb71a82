// Where applications reach the ports for Redis and etcd clients.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

// The name and the id of the token of patronusd --dev --no-password. Other ids are hashes of secrets.
inline constexpr std::string_view kNoPasswordToken = "no-password";

struct AccessPoint {
  bool on = false;
  std::string url = {};
  std::vector<std::string> endpoints = {};
  std::vector<std::string> nodes = {};
  bool tls = false;
  std::string how_to_turn_on = {};
  std::string advice = {};

  Object table() {
    return {"AccessPoint",
            {{"on", on, "Whether a node that is up listens on this port."},
             {"url", url, kOrNull, "For a client that takes one address. It has no user or password."},
             {"endpoints", endpoints,
              "For a client that takes several: the URL of the load balancer, or else those of the nodes."},
             {"nodes", nodes, "The URLs of the nodes."},
             {"tls", tls, "Whether url needs TLS, and so the certificate of the authority."},
             {"how_to_turn_on", how_to_turn_on, kOrNull, "For people, while the port is off."},
             {"advice", advice, kOrNull, "For people: what is still to be done for this port."}}};
  }
};

struct AccessPoints {
  AccessPoint redis = {};
  AccessPoint etcd = {};

  Object table() { return {{"redis", redis}, {"etcd", etcd, "Its gRPC API."}}; }
};

constexpr Route<AccessPoints> kGetAccessPoints{"/api/v1/access-points"};

}  // namespace patronus::contract
