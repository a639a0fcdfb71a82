// Runs ip of iproute2, and reads and writes its texts for routes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/network.h"
#include "io/programs/agents/routing/program_result.h"

namespace patronus::ctl::routing {

// No routing daemon has this protocol number. It is the metric too: Linux replaces a route of the same metric
// whatever its protocol is.
inline constexpr std::string_view kOwnProtocol = "157";

// A route without its network. One without gateway and device is an exception, which Linux calls throw.
struct NextHop {
  std::string gateway = {};
  std::string device = {};
  bool is_onlink = false;  // the gateway needn't be in a network of the device
  bool is_block = false;   // Linux refuses the packets as unreachable
};

struct ListedRoute {
  Network network = {};
  NextHop hop = {};
  int64_t table = 0;  // 0: the list has no number for it
  int64_t metric = 0;
};

[[nodiscard]] bool is_plain_device_name(std::string_view name);
// Linux finds the device of a gateway itself.
[[nodiscard]] bool is_same_hop(const NextHop& present, const NextHop& wanted);
[[nodiscard]] std::string route_arguments(const Network& network, const NextHop& hop);
// A route with several next hops is there once for each.
[[nodiscard]] std::vector<ListedRoute> routes_in(const std::string& listing, bool is_v6);

class IpProgram {
 public:
  IpProgram(std::string path, RunProgram run) : path_(std::move(path)), run_(std::move(run)) {}

  // For arguments such as "route show". A missing table, or a kernel without IPv6, has an empty list.
  [[nodiscard]] ProgramResult list(const std::string& arguments, bool is_v6) const;
  // Returns the errors by the index of their command. If ip itself fails, `error` says why.
  [[nodiscard]] std::map<size_t, std::string> run_batch(const std::vector<std::string>& commands, bool is_v6,
                                                        std::string& error) const;

 private:
  std::string path_;
  RunProgram run_;
};

}  // namespace patronus::ctl::routing
