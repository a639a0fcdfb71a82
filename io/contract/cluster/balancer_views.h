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
            {{"fingerprint", fingerprint, text(64), "The SHA-256 of the certificate, in hexadecimal."},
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
    return {"Reach",
            {{"state", state, one_of("unknown reached unverified unreachable foreign"),
              "Whether other load balancers can connect on all client ports. unverified: they can't, but a "
              "firewall seems to admit only clients. foreign: another cluster or server responds."},
             {"ports", ports, kOptional, "On which they can't."}}};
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
        {{"name", name, "Its address, if it isn't enrolled."},
         {"address", address},
         {"node", node, kOrNull, "The node on its machine."},
         {"enrolled", enrolled, "false: it has no agent, and is known only by its health checks."},
         {"state", state, one_of("unknown up down"),
          "Whether a node hears its agent. unknown: the nodes have listened for a few seconds only."},
         {"silent_ms", silent_ms, kDefaulted, "Since a node last heard it. null: none has."},
         {"checks", checks, "Its HAProxy checks the health of a node."},
         {"haproxy_runs", haproxy_runs, kDefaulted, "null: it doesn't report, as for the next fields."},
         {"ready_nodes", ready_nodes, kDefaulted, "How many nodes its HAProxy sends clients to."},
         {"holds_address", holds_address, kDefaulted, "Its machine has the virtual address."},
         {"redis_port", redis_port, kOptional, "Where it serves Redis clients."},
         {"version", version, kOptional, "Of its agent."},
         {"error", error, kOptional, "What its agent can't do."},
         {"certificate", certificate, kDefaulted, "The one that its HAProxy shows, without the names."},
         {"certificate_current", certificate_current, kDefaulted,
          "That is the shared certificate or, if there is none, a valid one for all names."},
         {"certificate_overdue", certificate_overdue, kOptional,
          "It isn't, although the agent has had time to get it."},
         {"reach", reach, kLater},
         {"without_vrrp", without_vrrp, kOptional, "The load balancers with which it can't exchange VRRP."}}};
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
            {"due", due, "A certificate has to be obtained or renewed."},
            {"renewing", renewing, kOrNull, "The load balancer that is doing it."},
            {"error", error, kOrNull, "Why the last attempt has failed."},
            {"retry_at", retry_at, kOrNull},
            {"dns_provider", dns_provider, kOptional, "For DNS-01. Missing with HTTP-01."}};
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
    return {"Balancers",
            {{"items", items},
             {"host", host, kOrNull, "The name that clients use."},
             {"names", names, "Other names and addresses that clients use."},
             {"virtual_address", virtual_address, kOrNull, "It may have a prefix length: 192.0.2.10/24."},
             {"address_reach", address_reach, kLater, "Of the virtual IP address."},
             {"settling", settling, kOptional,
              "Load balancers or their settings changed a few seconds ago, so the address may be moving."},
             {"certificate", certificate, kDefaulted,
              "The one that all share. null: each has its own, which the cluster signs."},
             {"uncovered_names", uncovered_names, kOptional,
              "Host names of the settings that the shared certificate lacks."},
             {"acme", acme, kDefaulted, "null: the shared certificate isn't renewed by ACME."},
             {"revision", revision},
             {"at", at, "The cluster's time."}}};
  }
};

}  // namespace patronus::contract
