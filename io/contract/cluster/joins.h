// How nodes and load balancers get their certificates from the cluster.
#pragma once

#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/fields.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

// A node's invitation also admits a load balancer.
enum class InvitationKind : uint8_t { kNode, kBalancer };
inline constexpr Schema kInvitationKind = one_of("node balancer");

// All fields are optional, so the request may have no body.
struct InvitationRequest {
  BODY();
  InvitationKind FIELD_OR(
      kind, InvitationKind::kNode, optional(kInvitationKind),
      "A node token (the default) also allows load balancers to join. A balancer token never gives "
      "access to the cluster secret.");
  std::optional<uint64_t> FIELD(count, optional(integer(1, limits::kJoinCountMax, 1)),
                                "Number of machines that can join with the token.");
  std::optional<uint64_t> FIELD(expires_in_seconds, optional(integer(in_ms(limits::kJoinTokenLifeMin) / 1000,
                                                                     in_ms(limits::kJoinTokenLifeMax) / 1000,
                                                                     in_ms(limits::kJoinTokenLife) / 1000)));
};

struct InvitationView {
  BODY("JoinToken");
  std::string FIELD(id, kLater);
  InvitationKind FIELD_OR(kind, InvitationKind::kNode, later(kInvitationKind));
  uint64_t FIELD_OR(count, 1, kLater, "Number of machines that can join with the token.");
  std::vector<std::string> FIELD(used_by, kLater, "Names of the machines that have used the token.");
  Time FIELD(expires_at);
};

struct Invitation : InvitationView {
  BODY("", includes<InvitationView>());
  std::string FIELD(token);
};

struct JoinRequest {
  BODY();
  std::string FIELD(id, optional(text(limits::kAccountBodyBytesMax)), "The node ID.");
  std::string FIELD(balancer, optional(text(1, limits::kJoinNameBytesMax)),
                    "Alternative to id: the name that clients use to reach the load balancer.");
  std::string FIELD(certificate, optional(text(limits::kJoinRecordBytesMax)),
                    "Alternative to id, for renewal: the load balancer's current PEM-encoded certificate.");
  std::vector<std::string> FIELD(names,
                                 optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kJoinNamesMax)),
                                 "Host names and addresses that clients use to reach the machine.");
  std::string FIELD(certificate_request, text(limits::kJoinRecordBytesMax), "PEM-encoded PKCS #10 request.");
  std::optional<uint64_t> FIELD(
      served_redis_port, optional(integer(0, UINT16_MAX)),
      "With certificate: the port on which the load balancer serves Redis clients over TLS, or 0 for "
      "none.");
};

struct Machine {
  BODY();
  std::string FIELD(id);
  std::string FIELD(address);
  std::string FIELD(zone, kOptional);
  std::string FIELD(redis_address, kOptional);
  std::string FIELD(etcd_address, kOptional);
};

struct JoinAnswer {
  BODY();
  std::string FIELD(node, kOptional);
  std::string FIELD(balancer, kOptional);
  std::string FIELD(certificate);
  Time FIELD(not_after);
  std::string FIELD(authorities);
  std::string FIELD(revocations);
  std::string FIELD(cluster_secret, kOptional, "Returned only to a node that is joining from scratch.");
  std::string FIELD(trusted_proxies, kOptional);
  std::optional<std::vector<Machine>> FIELD(peers, kOptional, "Returned to nodes.");
  std::vector<Machine> FIELD(nodes, kOptional,
                             "Returned to load balancers: the client addresses of the nodes.");
  std::optional<uint64_t> FIELD(redis_port, kOptional,
                                "Returned to load balancers if the Redis port is enabled for the cluster.");
  std::optional<uint64_t> FIELD(etcd_port, kOptional, "Like redis_port, but for the etcd gRPC API.");
  std::optional<uint64_t> FIELD(served_redis_port, kOptional, "The port that a load balancer last reported.");
};

struct JoinCheck {
  BODY();
  std::string FIELD(
      connect_to, optional(text(limits::kAddressBytesMax)),
      "The host:port of the new machine. The node sends a single HTTP request to this address.");
};

struct RunningNode {
  BODY();
  NodeId FIELD(id);
  std::string FIELD(address);
  std::string FIELD(peer_address);
};

struct JoinCheckResult {
  BODY();
  Time FIELD(at, "The current cluster time.");
  std::vector<RunningNode> FIELD(nodes, "The healthy members.");
};

constexpr Route<Invitation, InvitationRequest> kCreateJoinToken{"/api/v1/cluster/join-tokens", Method::kPost};
constexpr Route<List<InvitationView>> kListJoinTokens{"/api/v1/cluster/join-tokens"};
constexpr Route<> kRevokeJoinToken{"/api/v1/cluster/join-tokens/{id}", Method::kDelete};
constexpr Route<JoinAnswer, JoinRequest> kJoinCluster{"/api/v1/cluster/join", Method::kPost};
constexpr Route<JoinAnswer, JoinRequest> kRenewOwnCertificate{"/api/v1/cluster/renewal", Method::kPost};
constexpr Route<JoinCheckResult, JoinCheck> kCheckJoin{"/api/v1/cluster/join-check", Method::kPost};
constexpr Route<> kGetAuthorities{"/pki/ca.crt"};

}  // namespace patronus::contract
