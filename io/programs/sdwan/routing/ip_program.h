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
#include "io/programs/sdwan/routing/program_result.h"

namespace patronus::ctl::routing {

// systemd-networkd deletes all routes and rules that it hasn't made itself, except those with the kernel's
// protocol. So the agent's have that one, and are known by their table and metric.
inline constexpr std::string_view kOwnProtocol = "kernel";
inline constexpr int64_t kOwnMetric = 157;

// A route without its network. One without gateway and device is an exception, which Linux calls throw.
struct NextHop {
  std::string gateway = {};
  std::string device = {};
  bool is_onlink = false;   // the gateway needn't be in a network of the device
  bool is_block = false;    // Linux refuses the packets as unreachable
  bool is_exposed = false;  // it is listed with another protocol than kOwnProtocol
};

struct ListedRoute {
  Network network = {};
  NextHop hop = {};
  int64_t table = 0;  // 0: the list has no number for it
  int64_t metric = 0;
};

// One that the agent may have made.
struct ListedRule {
  int64_t priority = 0;
  int64_t table = 0;
  std::string protocol = {};
  bool skips_default = false;  // suppress_prefixlength 0

  [[nodiscard]] bool is_exposed() const { return protocol != kOwnProtocol; }
  [[nodiscard]] std::string deletion() const;
};

[[nodiscard]] bool is_plain_device_name(std::string_view name);
// Linux finds the device of a gateway itself.
[[nodiscard]] bool is_same_hop(const NextHop& present, const NextHop& desired);
[[nodiscard]] std::string route_arguments(const Network& network, const NextHop& hop);
// A route with several next hops is there once for each.
[[nodiscard]] std::vector<ListedRoute> routes_in(const std::string& listing, bool is_v6);
// The arguments for a listing that this reads.
inline constexpr std::string_view kListRules = "-Numeric -details rule show";
[[nodiscard]] std::vector<ListedRule> rules_in(const std::string& listing);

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
