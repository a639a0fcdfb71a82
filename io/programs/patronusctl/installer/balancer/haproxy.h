// HAProxy on this machine: its files, its service, and what it says of itself. The functions throw Stop.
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

struct Content {
  std::string path;
  std::string text;  // empty: there is no such file
  mode_t mode = kPublic;
  std::string about = {};
};

// Empty if there is no such file.
[[nodiscard]] std::string text_of(const std::string& path);
// Writes what differs, and returns those paths with their descriptions. A reload is then due.
Rows write_changed(const std::vector<Content>& all);
// The same, but if HAProxy wouldn't start with the new files, the former ones come back.
Rows write_checked(const std::vector<Content>& all);

// /etc/default/haproxy with the settings that make Debian's service read the configuration of Patronus. Keeps
// all other lines.
[[nodiscard]] std::string with_our_configuration(const std::string& defaults);
// Makes Debian's service read the configuration of Patronus. Returns what it has written.
Rows configure_service(bool is_enrolled, bool listens_on_ipv6);
// Stops the agent, keepalived and HAProxy.
void stop_services();
// Deletes their files of Patronus, with the keys.
void remove_files();

// Where a program on this machine reaches HTTPS. `defaults` is the content of /etc/default/haproxy.
[[nodiscard]] Address https_listener(const std::string& defaults);

struct HaproxyState {
  std::string worker;  // its process id
  uint64_t ready_nodes = 0;
  // For HTTPS, Redis and etcd: whether it has accepted a connection within a second. nullopt: no such
  // frontend.
  std::array<std::optional<bool>, limits::kBalancerPortsMax> accepts = {};
  std::optional<uint64_t> connections = {};
};
// Of an enrolled load balancer; nullopt if HAProxy doesn't answer.
[[nodiscard]] std::optional<HaproxyState> haproxy_state();
// Whether another worker than this one serves within a few seconds.
[[nodiscard]] bool is_replaced_soon(const HaproxyState& before);
// What HAProxy's master says to "show sess" for this worker; empty if it doesn't respond.
[[nodiscard]] std::string streams_of_worker(pid_t worker);
// True if that text has an HTTP request that is less than two seconds old, or isn't such a text. WebSockets
// and older requests, such as watches, aren't worth waiting for.
[[nodiscard]] bool has_recent_requests(const std::string& streams);
// HAProxy reads its files again, without losing a request. After a failure the reload stays due.
void reload_haproxy();

// The certificate that a client gets for this host name; nullopt if the handshake fails.
[[nodiscard]] std::optional<tls::ServedInfo> certificate_shown(const Address& listener,
                                                               const std::string& host);

}  // namespace patronus::ctl::balancer
