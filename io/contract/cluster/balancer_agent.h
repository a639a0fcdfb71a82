// What the agent of a load balancer (patronusctl balancer run) and the nodes say to each other, over HTTPS
// only. After the enrolment, each request has the header "Authorization: Balancer CREDENTIAL".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/balancer_probes.h"
#include "io/contract/cluster/balancers.h"
#include "io/contract/cluster/joins.h"

namespace patronus::contract {

struct BalancerEnrolment {
  std::string name = {};
  std::string address = {};
  NodeId node = {};
  std::string credential = {};
  std::string certificate_request = {};
  std::vector<std::string> names = {};
  std::string host = {};
  std::string virtual_address = {};

  Object table() {
    return {
        {"name", name, text(1, limits::kNodeIdBytesMax), "Spelled like a node's id."},
        {"address", address, text(1, limits::kJoinNameBytesMax),
         "The IP address from which it connects to the nodes."},
        {"node", node, optional(text(limits::kNodeIdBytesMax)), "The node on its machine."},
        {"credential", credential,
         text(limits::kBalancerCredentialBytesMin, limits::kBalancerCredentialBytesMax),
         "32 random bytes in base64url. The cluster keeps only a hash."},
        {"certificate_request", certificate_request, text(limits::kJoinRecordBytesMax), "PKCS #10, in PEM."},
        {"names", names, optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kJoinNamesMax)),
         "For its own certificate, besides the names that all share."},
        {"host", host, optional(text(limits::kJoinNameBytesMax)),
         "Becomes the name that all share. If they have another, it counts as one of names."},
        {"virtual_address", virtual_address, optional(text(limits::kJoinNameBytesMax)),
         "Becomes the virtual address. If there is another, the request is refused."}};
  }
};

struct BalancerReport {
  Index revision = {};
  bool haproxy_runs = false;
  uint64_t ready_nodes = 0;
  bool holds_address = false;
  uint64_t redis_port = 0;
  std::optional<CertificateView> certificate = {};
  std::string version = {};
  std::string error = {};
  std::optional<BalancerProbes> probes = {};

  Object table() {
    return {
        {"revision", revision, integer(0, INT64_MAX), "Of the newest configuration that it has received."},
        {"haproxy_runs", haproxy_runs},
        {"ready_nodes", ready_nodes, integer(0, UINT16_MAX), "How many nodes HAProxy sends clients to."},
        {"holds_address", holds_address, "Its machine has the virtual address."},
        {"redis_port", redis_port, optional(integer(0, UINT16_MAX)), "Where it serves Redis clients."},
        {"certificate", certificate, kOptional, "The one that HAProxy shows to clients of the host."},
        {"version", version, optional(text(32))},
        {"error", error, optional(text(4 * limits::kKiB)), "What it can't do. The beginning is kept."},
        {"probes", probes, kOptional, "Only for a node that has sent probe_targets."}};
  }
};

struct EnrolledBalancer {
  std::string name = {};
  std::string address = {};
  NodeId node = {};

  Object table() { return {{"name", name}, {"address", address}, {"node", node, kOptional}}; }
};

struct BalancerConfiguration {
  std::string cluster_id = {};
  Index revision = {};
  std::string authorities = {};
  std::string revocations = {};
  std::vector<Machine> nodes = {};
  std::optional<uint64_t> redis_port = {};
  std::optional<uint64_t> etcd_port = {};
  std::vector<EnrolledBalancer> balancers = {};
  std::string host = {};
  std::string virtual_address = {};
  std::vector<std::string> certificate_names = {};
  std::string shared_certificate = {};
  std::string acme_thumbprint = {};
  bool acme_due = false;
  bool fast_failover = false;
  std::optional<std::vector<ProbeTarget>> probe_targets = {};
  bool yields = false;

  Object table() {
    return {"BalancerConfiguration",
            {{"cluster_id", cluster_id},
             {"revision", revision, "A lower one of the same cluster comes from a node that lags."},
             {"authorities", authorities},
             {"revocations", revocations, "This node's lists, which the revision says nothing about."},
             {"nodes", nodes},
             {"redis_port", redis_port, kOptional, "If the cluster has turned it on."},
             {"etcd_port", etcd_port, kOptional},
             {"balancers", balancers, "All that are enrolled, by name."},
             {"host", host, kOptional},
             {"virtual_address", virtual_address, kOptional, "It may have a prefix length."},
             {"certificate_names", certificate_names, "What its own certificate must have."},
             {"shared_certificate", shared_certificate, kOptional,
              "The fingerprint of the certificate to show instead of its own."},
             {"acme_thumbprint", acme_thumbprint, kOptional,
              "Of the account's key (RFC 7638), to answer HTTP-01 challenges."},
             {"acme_due", acme_due, kOptional, "A certificate is needed, and nobody has the lock."},
             {"fast_failover", fast_failover, kOptional, "The cluster's setting failover is fast."},
             {"probe_targets", probe_targets, kOptional,
              "In the response to a report, if the node takes probes."},
             {"yield", yields, kOptional,
              "It is unreachable, and should let another one take the virtual IP address."}}};
  }
};

struct OwnCertificateRequest {
  std::string certificate_request = {};

  Object table() {
    return {{"certificate_request", certificate_request, text(limits::kJoinRecordBytesMax),
             "PKCS #10, in PEM, for the key of the enrolment."}};
  }
};

struct OwnCertificate {
  std::string certificate = {};
  Time not_after = {};
  BalancerConfiguration configuration = {};

  Object table() {
    return {{"certificate", certificate, "With its issuer, in PEM."},
            {"not_after", not_after},
            {"configuration", configuration}};
  }
};

struct SharedCertificate {
  std::string fingerprint = {};
  std::string chain = {};
  std::string key = {};

  Object table() { return {{"fingerprint", fingerprint}, {"chain", chain}, {"key", key}}; }
};

struct AcmeTask {
  uint64_t order = 0;
  uint64_t lock_seconds = 0;
  std::string directory = {};
  std::string email = {};
  std::string ca = {};
  std::vector<std::string> names = {};
  std::string account_key = {};
  std::vector<std::string> needed_names = {};
  std::vector<std::string> kept_names = {};
  std::string dns_provider = {};
  std::vector<std::string> dns_settings = {};
  std::vector<std::string> dns_resolvers = {};
  std::string eab_kid = {};
  std::string eab_key = {};

  Object table() {
    return {{"order", order, "Names this attempt in the result."},
            {"lock_seconds", lock_seconds, "The same request extends the lock by as many."},
            {"directory", directory},
            {"email", email},
            {"ca", ca, kOptional, "Verifies the directory's server, in PEM."},
            {"names", names, "The host comes first."},
            {"account_key", account_key, "EC P-256 as PKCS #8, in PEM."},
            {"needed_names", needed_names, kOptional,
             "A certificate without the names that fail must have at least one of these,"},
            {"kept_names", kept_names, kOptional, "and all of these."},
            {"dns_provider", dns_provider, kOptional, "For DNS-01. Missing with HTTP-01."},
            {"dns_settings", dns_settings, kOptional},
            {"dns_resolvers", dns_resolvers, kOptional},
            {"eab_kid", eab_kid, kOptional},
            {"eab_key", eab_key, kOptional}};
  }
};

// It has a chain and a key, an error, or both if the certificate lacks the names that have failed.
struct AcmeResult {
  uint64_t order = 0;
  std::string chain = {};
  std::string key = {};
  std::string error = {};

  Object table() {
    return {{"order", order, integer(0, INT64_MAX)},
            {"chain", chain, optional(text(limits::kSharedChainBytesMax))},
            {"key", key, optional(text(limits::kSharedKeyBytesMax))},
            {"error", error, optional(text(4 * limits::kKiB)), "The beginning is kept."}};
  }
};

constexpr Route<OwnCertificate, BalancerEnrolment> kEnrolBalancer{"/api/v1/balancer/enrolment",
                                                                  Method::kPost};
constexpr Route<BalancerConfiguration, BalancerReport> kReportBalancer{"/api/v1/balancer/report",
                                                                       Method::kPost};
constexpr Route<OwnCertificate, OwnCertificateRequest> kRenewBalancer{"/api/v1/balancer/renewal",
                                                                      Method::kPost};
constexpr Route<SharedCertificate> kFetchSharedCertificate{"/api/v1/balancer/shared-certificate",
                                                           Method::kPost};
constexpr Route<AcmeTask> kLockAcme{"/api/v1/balancer/acme-lock", Method::kPost};
constexpr Route<Nothing, AcmeResult> kFinishAcme{"/api/v1/balancer/acme-result", Method::kPost};

}  // namespace patronus::contract
