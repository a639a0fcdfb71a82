// The status of the cluster's load balancers. Each node sends its own view in its report to the other nodes,
// which may run another release. So a field must never change its meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/fields.h"

namespace patronus::contract {

struct CertificateView {
  BODY("BalancerCertificate");
  std::string FIELD(fingerprint, text(64), "SHA-256 hash of the certificate, in hexadecimal.");
  std::string FIELD(issuer, text(256));
  std::vector<std::string> FIELD(names, optional(list_of(text(253), 100)));
  Time FIELD(not_before);
  Time FIELD(not_after);
};

enum class BalancerState : uint8_t { kUnknown, kUp, kDown };

enum class ReachState : uint8_t { kUnknown, kReached, kUnverified, kUnreachable, kForeign };

struct Reach {
  BODY("Reach");
  ReachState FIELD_OR(
      state, ReachState::kUnknown, one_of("unknown reached unverified unreachable foreign"),
      "Whether other load balancers can connect on all client ports. unverified: they can't, but a "
      "firewall appears to allow only client traffic. foreign: another cluster or server is responding.");
  std::vector<uint64_t> FIELD(ports, kOptional, "The ports that can't be reached.");
};

struct BalancerView {
  BODY("Balancer");
  std::string FIELD(name, "The load balancer's name, or its address if it is not enrolled.");
  std::string FIELD(address);
  NodeId FIELD(node, kOrNull, "The node running on the same host.");
  bool FIELD(enrolled, "If false, the load balancer has no agent and is known only from its health checks.");
  BalancerState FIELD_OR(
      state, BalancerState::kUnknown, one_of("unknown up down"),
      "Whether any node is receiving reports from the agent. unknown: the nodes have only been listening "
      "for a few seconds.");
  std::optional<uint64_t> FIELD(
      silent_ms, kDefaulted, "Time since any node last heard from the load balancer, or null if none has.");
  bool FIELD(checks, "Whether HAProxy is sending health checks to a node.");
  // The following fields come from the agent's report. They are unset unless the load balancer is enrolled
  // and up.
  std::optional<bool> FIELD(haproxy_runs, kDefaulted,
                            "This field and the following ones are null if the agent is not reporting.");
  std::optional<uint64_t> FIELD(ready_nodes, kDefaulted,
                                "Number of nodes that HAProxy is routing clients to.");
  std::optional<bool> FIELD(holds_address, kDefaulted, "Whether the host holds the virtual IP address.");
  uint64_t FIELD(redis_port, kOptional, "The port on which the load balancer serves Redis clients.");
  std::string FIELD(version, kOptional, "The agent's version.");
  std::string FIELD(error, kOptional, "The error reported by the agent.");
  std::optional<CertificateView> FIELD(certificate, kDefaulted,
                                       "The certificate that HAProxy serves, with the names omitted.");
  std::optional<bool> FIELD(
      certificate_current, kDefaulted,
      "Whether HAProxy serves the shared certificate or, if there is none, a valid certificate that "
      "covers all names.");
  bool FIELD(certificate_overdue, kOptional,
             "True if the certificate is still outdated although the agent has had time to update it.");
  Reach FIELD(reach, kLater);
  std::vector<std::string> FIELD(without_vrrp, kOptional,
                                 "The load balancers that this one can't exchange VRRP packets with.");
};

struct AcmeView {
  BODY();
  std::string FIELD(email);
  std::string FIELD(directory);
  bool FIELD(due, "Whether a certificate needs to be obtained or renewed.");
  std::string FIELD(renewing, kOrNull, "The load balancer that is performing the renewal.");
  std::string FIELD(error, kOrNull, "The error from the last attempt.");
  Time FIELD(retry_at, kOrNull);
  std::string FIELD(dns_provider, kOptional, "The DNS provider for DNS-01. Omitted for HTTP-01.");
};

struct BalancerList {
  BODY("Balancers");
  std::vector<BalancerView> FIELD(items);
  std::string FIELD(host, kOrNull, "The host name that clients connect to.");
  std::vector<std::string> FIELD(names, "Additional names and addresses that clients connect to.");
  std::string FIELD(virtual_address, kOrNull, "May include a prefix length, as in 192.0.2.10/24.");
  Reach FIELD(address_reach, kLater, "Reachability of the virtual IP address.");
  bool FIELD(
      settling, kOptional,
      "True if the load balancers or their settings changed in the last few seconds, so the address may "
      "be moving.");
  std::optional<CertificateView> FIELD(
      certificate, kDefaulted,
      "The shared certificate. If null, each load balancer has its own certificate, signed by the "
      "cluster.");
  std::vector<std::string> FIELD(uncovered_names, kOptional,
                                 "Configured host names that the shared certificate does not cover.");
  std::optional<AcmeView> FIELD(acme, kDefaulted, "null if the shared certificate is not renewed via ACME.");
  Index FIELD(revision);
  Time FIELD(at, "The current cluster time.");
};

}  // namespace patronus::contract
