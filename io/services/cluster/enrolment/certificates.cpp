// What clients need to trust the nodes' certificates.
#include "io/contract/cluster/joins.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

http::Response public_file(std::string media_type, const std::string& bytes) {
  http::Response response;
  response.headers.push_back({"Content-Type", std::move(media_type)});
  // The file is public, and a cached copy may be a few minutes old.
  response.headers.push_back({"Cache-Control", "public, max-age=300"});
  response.body = bytes;
  return response;
}

// For clients whose certificate refers to this URL (RFC 5280 section 4.2.1.13, RFC 2585 section 4.2).
Step get_revocations(ClusterService& node, Call&, Now) {
  if (!node.revocations.empty()) return public_file("application/pkix-crl", node.revocations);
  return Problem::not_found(
      "no_revocation_list",
      "this node has no certificate revocation list; set PATRONUS_TLS_CRL to provide one");
}

Step get_roots(ClusterService& node, Call&, Now) {
  const std::optional<StoredAuthority> authority = stored_authority(node.state);
  if (authority) return public_file("application/x-pem-file", authority->roots);
  return Problem::not_found("no_node_authority", no_node_authority().detail);
}

const Operation kCertificateOperations[] = {
    {.path = "/pki/ca.crl",
     .id = "revokedCertificates",
     .summary = "Get the cluster CA's certificate revocation list (RFC 5280)",
     .need = Need::kNobody,
     .results = {{200, "The DER-encoded revocation list.", {}, kBytes, "application/pkix-crl"}},
     .errors = {404},
     .handler = get_revocations},
    {.route = contract::kGetAuthorities,
     .id = "authorities",
     .summary = "Get the CA certificates trusted by clients and nodes",
     .need = Need::kNobody,
     .results = {{200, "The PEM-encoded certificates.", {}, kText, "application/x-pem-file"}},
     .errors = {404},
     .handler = get_roots},
};

}  // namespace

std::span<const Operation> certificate_operations() { return kCertificateOperations; }

}  // namespace patronus::api
