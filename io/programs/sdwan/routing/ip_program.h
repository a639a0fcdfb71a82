// Runs the `ip` command of iproute2, parses its route and rule listings, and formats its arguments.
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

// systemd-networkd deletes all routes and rules that it hasn't created, except those with the protocol
// "kernel". So the agent uses that protocol, and recognizes its own routes by their table and metric.
inline constexpr std::string_view kOwnProtocol = "kernel";
inline constexpr int64_t kOwnMetric = 157;

// Where a route sends packets. A hop without gateway, device and block is an exception (a "throw" route):
// Linux continues the lookup with the next rule.
struct NextHop {
  std::string gateway = {};
  std::string device = {};
  bool is_onlink = false;   // the gateway needn't be in a network of the device
  bool is_block = false;    // Linux refuses the packets as unreachable
  bool is_exposed = false;  // its protocol isn't kOwnProtocol, so systemd-networkd may delete it

  [[nodiscard]] bool is_exception() const { return !is_block && device.empty() && gateway.empty(); }
};

struct ListedRoute {
  Network network = {};
  NextHop hop = {};
  int64_t table = 0;  // 0 if the listing shows no table number
  int64_t metric = 0;
};

// A rule from `ip rule show` whose protocol suggests that the agent created it.
struct ListedRule {
  int64_t priority = 0;
  int64_t table = 0;
  std::string protocol = {};
  bool skips_default = false;  // suppress_prefixlength 0

  [[nodiscard]] bool is_exposed() const { return protocol != kOwnProtocol; }
  [[nodiscard]] std::string deletion() const;
};

[[nodiscard]] bool is_plain_device_name(std::string_view name);
// True if the installed hop satisfies the desired hop. If the desired hop has only a gateway, any device
// matches, because Linux chooses the device.
[[nodiscard]] bool is_same_hop(const NextHop& present, const NextHop& desired);
[[nodiscard]] std::string route_arguments(const Network& network, const NextHop& hop);
// Parses the output of `ip route show`. A multipath route yields one entry for each next hop.
[[nodiscard]] std::vector<ListedRoute> routes_in(const std::string& listing, bool is_v6);
// The arguments of `ip` that produce the listing that rules_in() parses.
inline constexpr std::string_view kListRules = "-Numeric -details rule show";
[[nodiscard]] std::vector<ListedRule> rules_in(const std::string& listing);

class IpProgram {
 public:
  IpProgram(std::string path, RunProgram run) : path_(std::move(path)), run_(std::move(run)) {}

  // Runs `ip` with arguments such as "route show". A missing table, or a kernel without IPv6, gives empty
  // output and no error.
  [[nodiscard]] ProgramResult list(const std::string& arguments, bool is_v6) const;
  // Runs the commands with `ip -batch`. Returns the error of each failed command, by its index. If `ip`
  // itself fails, `error` says why.
  [[nodiscard]] std::map<size_t, std::string> run_batch(const std::vector<std::string>& commands, bool is_v6,
                                                        std::string& error) const;

 private:
  std::string path_;
  RunProgram run_;
};

}  // namespace patronus::ctl::routing
