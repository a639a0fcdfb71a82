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
            {{"on", on, "Whether any running node is listening on this port."},
             {"url", url, kOrNull,
              "URL for clients that accept a single address. Contains no user name or password."},
             {"endpoints", endpoints,
              "URLs for clients that accept multiple addresses: the load balancer URL if there is one, "
              "otherwise the node URLs."},
             {"nodes", nodes, "The URLs of the nodes."},
             {"tls", tls, "Whether url uses TLS and therefore requires the CA certificate."},
             {"how_to_turn_on", how_to_turn_on, kOrNull,
              "Human-readable instructions for enabling the port, if it is disabled."},
             {"advice", advice, kOrNull,
              "Human-readable description of any remaining setup steps for this port."}}};
  }
};

struct AccessPoints {
  AccessPoint redis = {};
  AccessPoint etcd = {};

  Object table() { return {{"redis", redis}, {"etcd", etcd, "The etcd gRPC API."}}; }
};

constexpr Route<AccessPoints> kGetAccessPoints{"/api/v1/access-points"};

}  // namespace patronus::contract
