// HAProxy on this machine: its files, its service, and its reported state. The functions throw Stop.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/base/values/address.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/protocols/tls/served.h"

namespace patronus::ctl::balancer {

// The frontend "state" of haproxy.cfg.
inline constexpr uint16_t kStatePort = 8405;

// The desired content of a file. `about` describes the file in the command's output.
struct Content {
  std::string path;
  std::string text;  // empty: the file must not exist
  mode_t mode = kPublic;
  std::string about = {};
};

// Reads a file. Returns an empty string if the file doesn't exist.
[[nodiscard]] std::string text_of(const std::string& path);
// Writes the files whose content differs, and marks a reload of HAProxy as pending. Returns their paths and
// descriptions.
Rows write_changed(const std::vector<Content>& all);
// Like write_changed(), but then runs `haproxy -c`. If that check fails, it restores the previous files, and
// throws Stop.
Rows write_checked(const std::vector<Content>& all);

// /etc/default/haproxy with the settings that make Debian's service read the configuration of Patronus. Keeps
// all other lines.
[[nodiscard]] std::string with_our_configuration(const std::string& defaults);
// Makes Debian's service read the configuration of Patronus. Returns what it has written.
Rows configure_service(bool is_enrolled, bool listens_on_ipv6);
// Stops the agent, keepalived and HAProxy.
void stop_services();
// Deletes the files that Patronus has written for HAProxy and keepalived, including the private keys.
void remove_files();

// The address at which a local program reaches HAProxy's HTTPS port. `defaults` is the content of
// /etc/default/haproxy.
[[nodiscard]] Address https_listener(const std::string& defaults);

struct HaproxyState {
  std::string worker;  // the pid of the current worker process
  uint64_t ready_nodes = 0;
  // For HTTPS, Redis and etcd: whether it has accepted a connection within a second. nullopt: no such
  // frontend.
  std::array<std::optional<bool>, limits::kBalancerPortsMax> accepts = {};
  std::optional<uint64_t> connections = {};
};
// Queries the "state" frontend, which only an enrolled load balancer has. Returns nullopt if HAProxy doesn't
// respond.
[[nodiscard]] std::optional<HaproxyState> haproxy_state();
// Waits a few seconds for a new worker process to replace `before.worker`. Returns whether that has happened.
[[nodiscard]] bool is_replaced_soon(const HaproxyState& before);
// The output of "show sess" for this worker, from HAProxy's master socket; empty if the master doesn't
// respond.
[[nodiscard]] std::string streams_of_worker(pid_t worker);
// True if the output of streams_of_worker() lists an HTTP request that is less than two seconds old, or if
// the output is invalid. WebSockets and older requests, such as watches, aren't worth waiting for.
[[nodiscard]] bool has_recent_requests(const std::string& streams);
// Reloads HAProxy without dropping requests. After a failure, the reload stays pending.
void reload_haproxy();

// The certificate that a client gets for this host name; nullopt if the handshake fails.
[[nodiscard]] std::optional<tls::ServedInfo> certificate_shown(const Address& listener,
                                                               const std::string& host);

}  // namespace patronus::ctl::balancer
