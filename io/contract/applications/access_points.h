// Where applications reach the ports of Redis and etcd.
#pragma once

#include <string>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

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
            {{"on", on},
             {"url", url, kOrNull},
             {"endpoints", endpoints},
             {"nodes", nodes},
             {"tls", tls},
             {"how_to_turn_on", how_to_turn_on, kOrNull},
             {"advice", advice, kOrNull}}};
  }
};

struct AccessPoints {
  AccessPoint redis = {};
  AccessPoint etcd = {};
  Object table() { return {"AccessPoints", {{"redis", redis}, {"etcd", etcd}}}; }
};

constexpr Route<AccessPoints> kGetAccessPoints{"/api/v1/access-points"};

}  // namespace patronus::contract
