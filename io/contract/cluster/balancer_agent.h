// What the agent of a load balancer (patronusctl balancer run) and the nodes say to each other, over HTTPS
// only. After the enrolment, each request has the header "Authorization: Balancer CREDENTIAL".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/authority_change.h"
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
    return {{"name", name, text(1, limits::kNodeIdBytesMax), "Uses the same format as a node ID."},
            {"address", address, text(1, limits::kJoinNameBytesMax),
             "The source IP address for the load balancer's connections to the nodes."},
            {"node", node, optional(text(limits::kNodeIdBytesMax)), "The node running on the same host."},
            {"credential", credential,
             text(limits::kBalancerCredentialBytesMin, limits::kBalancerCredentialBytesMax),
             "32 random bytes, base64url-encoded. The cluster stores only a hash."},
            {"certificate_request", certificate_request, text(limits::kJoinRecordBytesMax),
             "PEM-encoded PKCS #10 request."},
            {"names", names, optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kJoinNamesMax)),
             "Names for the load balancer's own certificate, in addition to the shared names."},
            {"host", host, optional(text(limits::kJoinNameBytesMax)),
             "Sets the host name shared by all load balancers. If a different one is already set, this value "
             "is added to names."},
            {"virtual_address", virtual_address, optional(text(limits::kJoinNameBytesMax)),
             "Sets the virtual IP address. The request is rejected if a different one is already set."}};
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
  std::optional<Index> authority_step = {};

  Object table() {
    return {{"revision", revision, integer(0, INT64_MAX), "Revision of the latest configuration received."},
            {"haproxy_runs", haproxy_runs},
            {"ready_nodes", ready_nodes, integer(0, UINT16_MAX),
             "Number of nodes that HAProxy is routing clients to."},
            {"holds_address", holds_address, "Whether the host holds the virtual IP address."},
            {"redis_port", redis_port, optional(integer(0, UINT16_MAX)),
             "The port on which the load balancer serves Redis clients."},
            {"certificate", certificate, kOptional,
             "The certificate that HAProxy serves for the shared host name."},
            {"version", version, optional(text(32))},
            {"error", error, optional(text(4 * limits::kKiB)),
             "The agent's current error. Long messages are truncated."},
            {"probes", probes, kOptional, "The results of probing the probe_targets."},
            {"authority_step", authority_step, kOptional,
             "The revision of the authority_change that HAProxy has applied."}};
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
  std::optional<AuthorityChange> authority_change = {};

  Object table() {
    return {
        "BalancerConfiguration",
        {{"cluster_id", cluster_id},
         {"revision", revision, "A lower revision from the same cluster indicates a lagging node."},
         {"authorities", authorities},
         {"revocations", revocations, "This node's revocation lists, which are not tracked by revision."},
         {"nodes", nodes},
         {"redis_port", redis_port, kOptional, "Present if enabled for the cluster."},
         {"etcd_port", etcd_port, kOptional},
         {"balancers", balancers, "All enrolled load balancers, by name."},
         {"host", host, kOptional},
         {"virtual_address", virtual_address, kOptional, "May include a prefix length."},
         {"certificate_names", certificate_names,
          "The names that the load balancer's own certificate must cover."},
         {"shared_certificate", shared_certificate, kOptional,
          "Fingerprint of the shared certificate to serve instead of the load balancer's own."},
         {"acme_thumbprint", acme_thumbprint, kOptional,
          "Thumbprint of the account key (RFC 7638), used to respond to HTTP-01 challenges."},
         {"acme_due", acme_due, kOptional,
          "True if a certificate is needed and no load balancer holds the lock."},
         {"fast_failover", fast_failover, kOptional, "True if the cluster's failover setting is fast."},
         {"probe_targets", probe_targets, kOptional,
          "Included in the response to a report if the node accepts probe results."},
         {"yield", yields, kOptional,
          "True if the load balancer is unreachable and should release the virtual IP address to another."},
         {"authority_change", authority_change, kOptional, "Present while the CA is being replaced."}}};
  }
};

struct OwnCertificateRequest {
  std::string certificate_request = {};

  Object table() {
    return {{"certificate_request", certificate_request, text(limits::kJoinRecordBytesMax),
             "PEM-encoded PKCS #10 request for the key used at enrolment."}};
  }
};

struct OwnCertificate {
  std::string certificate = {};
  Time not_after = {};
  BalancerConfiguration configuration = {};

  Object table() {
    return {{"certificate", certificate, "The PEM-encoded certificate and its issuer."},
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
    return {
        {"order", order, "Identifies this attempt in the result."},
        {"lock_seconds", lock_seconds, "Repeating the request extends the lock by this many seconds."},
        {"directory", directory},
        {"email", email},
        {"ca", ca, kOptional, "PEM-encoded CA certificate used to verify the ACME server."},
        {"names", names, "The shared host name is listed first."},
        {"account_key", account_key, "PEM-encoded EC P-256 key in PKCS #8 format."},
        {"needed_names", needed_names, kOptional,
         "If names that fail validation are dropped, the certificate must still cover at least one of these "
         "names."},
        {"kept_names", kept_names, kOptional,
         "If names that fail validation are dropped, the certificate must still cover all of these names."},
        {"dns_provider", dns_provider, kOptional, "The DNS provider for DNS-01. Omitted for HTTP-01."},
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
            {"error", error, optional(text(4 * limits::kKiB)), "Long messages are truncated."}};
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
