// What the cluster knows of its load balancers. Each node's report has its own view, so a field never changes
// its meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/fields.h"

namespace patronus::contract {

struct CertificateView {
  std::string fingerprint = {};
  std::string issuer = {};
  std::vector<std::string> names = {};
  Time not_before = {};
  Time not_after = {};

  Object table() {
    return {"BalancerCertificate",
            {{"fingerprint", fingerprint, text(64), "SHA-256 hash of the certificate, in hexadecimal."},
             {"issuer", issuer, text(256)},
             {"names", names, optional(list_of(text(253), 100))},
             {"not_before", not_before},
             {"not_after", not_after}}};
  }
};

enum class BalancerState : uint8_t { kUnknown, kUp, kDown };

enum class ReachState : uint8_t { kUnknown, kReached, kUnverified, kUnreachable, kForeign };

struct Reach {
  ReachState state = ReachState::kUnknown;
  std::vector<uint64_t> ports = {};

  Object table() {
    return {
        "Reach",
        {{"state", state, one_of("unknown reached unverified unreachable foreign"),
          "Whether other load balancers can connect on all client ports. unverified: they can't, but a "
          "firewall appears to allow only client traffic. foreign: another cluster or server is responding."},
         {"ports", ports, kOptional, "The ports that can't be reached."}}};
  }
};

struct BalancerView {
  std::string name = {};
  std::string address = {};
  NodeId node = {};
  bool enrolled = false;
  BalancerState state = BalancerState::kUnknown;
  std::optional<uint64_t> silent_ms = {};
  bool checks = false;
  // From its agent's report; blank unless it is enrolled and up.
  std::optional<bool> haproxy_runs = {};
  std::optional<uint64_t> ready_nodes = {};
  std::optional<bool> holds_address = {};
  uint64_t redis_port = 0;
  std::string version = {};
  std::string error = {};
  std::optional<CertificateView> certificate = {};
  std::optional<bool> certificate_current = {};
  bool certificate_overdue = false;
  Reach reach = {};
  std::vector<std::string> without_vrrp = {};

  Object table() {
    return {
        "Balancer",
        {{"name", name, "The load balancer's name, or its address if it is not enrolled."},
         {"address", address},
         {"node", node, kOrNull, "The node running on the same host."},
         {"enrolled", enrolled,
          "If false, the load balancer has no agent and is known only from its health checks."},
         {"state", state, one_of("unknown up down"),
          "Whether any node is receiving reports from the agent. unknown: the nodes have only been listening "
          "for a few seconds."},
         {"silent_ms", silent_ms, kDefaulted,
          "Time since any node last heard from the load balancer, or null if none has."},
         {"checks", checks, "Whether HAProxy is sending health checks to a node."},
         {"haproxy_runs", haproxy_runs, kDefaulted,
          "This field and the following ones are null if the agent is not reporting."},
         {"ready_nodes", ready_nodes, kDefaulted, "Number of nodes that HAProxy is routing clients to."},
         {"holds_address", holds_address, kDefaulted, "Whether the host holds the virtual IP address."},
         {"redis_port", redis_port, kOptional, "The port on which the load balancer serves Redis clients."},
         {"version", version, kOptional, "The agent's version."},
         {"error", error, kOptional, "The error reported by the agent."},
         {"certificate", certificate, kDefaulted,
          "The certificate that HAProxy serves, with the names omitted."},
         {"certificate_current", certificate_current, kDefaulted,
          "Whether HAProxy serves the shared certificate or, if there is none, a valid certificate that "
          "covers all names."},
         {"certificate_overdue", certificate_overdue, kOptional,
          "True if the certificate is still outdated although the agent has had time to update it."},
         {"reach", reach, kLater},
         {"without_vrrp", without_vrrp, kOptional,
          "The load balancers that this one can't exchange VRRP packets with."}}};
  }
};

struct AcmeView {
  std::string email = {};
  std::string directory = {};
  bool due = false;
  std::string renewing = {};
  std::string error = {};
  Time retry_at = {};
  std::string dns_provider = {};

  Object table() {
    return {{"email", email},
            {"directory", directory},
            {"due", due, "Whether a certificate needs to be obtained or renewed."},
            {"renewing", renewing, kOrNull, "The load balancer that is performing the renewal."},
            {"error", error, kOrNull, "The error from the last attempt."},
            {"retry_at", retry_at, kOrNull},
            {"dns_provider", dns_provider, kOptional, "The DNS provider for DNS-01. Omitted for HTTP-01."}};
  }
};

struct BalancerList {
  std::vector<BalancerView> items = {};
  std::string host = {};
  std::vector<std::string> names = {};
  std::string virtual_address = {};
  bool settling = false;
  std::optional<CertificateView> certificate = {};
  std::vector<std::string> uncovered_names = {};
  std::optional<AcmeView> acme = {};
  Index revision = {};
  Time at = {};
  Reach address_reach = {};

  Object table() {
    return {
        "Balancers",
        {{"items", items},
         {"host", host, kOrNull, "The host name that clients connect to."},
         {"names", names, "Additional names and addresses that clients connect to."},
         {"virtual_address", virtual_address, kOrNull, "May include a prefix length, as in 192.0.2.10/24."},
         {"address_reach", address_reach, kLater, "Reachability of the virtual IP address."},
         {"settling", settling, kOptional,
          "True if the load balancers or their settings changed in the last few seconds, so the address may "
          "be moving."},
         {"certificate", certificate, kDefaulted,
          "The shared certificate. If null, each load balancer has its own certificate, signed by the "
          "cluster."},
         {"uncovered_names", uncovered_names, kOptional,
          "Configured host names that the shared certificate does not cover."},
         {"acme", acme, kDefaulted, "null if the shared certificate is not renewed via ACME."},
         {"revision", revision},
         {"at", at, "The current cluster time."}}};
  }
};

}  // namespace patronus::contract
