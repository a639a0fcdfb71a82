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

// Without a field, the request needs no body.
struct InvitationWanted {
  InvitationKind kind = InvitationKind::kNode;
  std::optional<uint64_t> count = {};
  std::optional<uint64_t> expires_in_seconds = {};

  Object table() {
    return {
        {"kind", kind, optional(kInvitationKind),
         "A node token (the default) also allows load balancers to join. A balancer token never gives "
         "access to the cluster secret."},
        {"count", count, optional(integer(1, limits::kJoinCountMax, 1)),
         "Number of machines that can join with the token."},
        {"expires_in_seconds", expires_in_seconds,
         optional(integer(in_ms(limits::kJoinTokenLifeMin) / 1000, in_ms(limits::kJoinTokenLifeMax) / 1000,
                          in_ms(limits::kJoinTokenLife) / 1000))}};
  }
};

struct InvitationView {
  std::string id = {};
  InvitationKind kind = InvitationKind::kNode;
  uint64_t count = 1;
  std::vector<std::string> used_by = {};
  Time expires_at = {};

  Object table() {
    return {"JoinToken",
            {{"id", id, kLater},
             {"kind", kind, later(kInvitationKind)},
             {"count", count, kLater, "Number of machines that can join with the token."},
             {"used_by", used_by, kLater, "Names of the machines that have used the token."},
             {"expires_at", expires_at}}};
  }
};

struct Invitation : InvitationView {
  std::string token = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return joined_tables(InvitationView::table(), {{"token", token}}); }
};

struct JoinRequest {
  std::string id = {};
  std::string balancer = {};
  std::string certificate = {};
  std::vector<std::string> names = {};
  std::string certificate_request = {};
  std::optional<uint64_t> served_redis_port = {};

  Object table() {
    return {{"id", id, optional(text(limits::kAccountBodyBytesMax)), "The node ID."},
            {"balancer", balancer, optional(text(1, limits::kJoinNameBytesMax)),
             "Alternative to id: the name that clients use to reach the load balancer."},
            {"certificate", certificate, optional(text(limits::kJoinRecordBytesMax)),
             "Alternative to id, for renewal: the load balancer's current PEM-encoded certificate."},
            {"names", names, optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kJoinNamesMax)),
             "Host names and addresses that clients use to reach the machine."},
            {"certificate_request", certificate_request, text(limits::kJoinRecordBytesMax),
             "PEM-encoded PKCS #10 request."},
            {"served_redis_port", served_redis_port, optional(integer(0, UINT16_MAX)),
             "With certificate: the port on which the load balancer serves Redis clients over TLS, or 0 for "
             "none."}};
  }
};

struct Machine {
  std::string id = {};
  std::string address = {};
  std::string zone = {};
  std::string redis_address = {};
  std::string etcd_address = {};

  Object table() {
    return {{"id", id},
            {"address", address},
            {"zone", zone, kOptional},
            {"redis_address", redis_address, kOptional},
            {"etcd_address", etcd_address, kOptional}};
  }
};

struct JoinAnswer {
  std::string node = {};
  std::string balancer = {};
  std::string certificate = {};
  Time not_after = {};
  std::string authorities = {};
  std::string revocations = {};
  std::string cluster_secret = {};
  std::string trusted_proxies = {};
  std::optional<std::vector<Machine>> peers = {};
  std::vector<Machine> nodes = {};
  std::optional<uint64_t> redis_port = {};
  std::optional<uint64_t> etcd_port = {};
  std::optional<uint64_t> served_redis_port = {};

  Object table() {
    return {
        {"node", node, kOptional},
        {"balancer", balancer, kOptional},
        {"certificate", certificate},
        {"not_after", not_after},
        {"authorities", authorities},
        {"revocations", revocations},
        {"cluster_secret", cluster_secret, kOptional,
         "Returned only to a node that is joining from scratch."},
        {"trusted_proxies", trusted_proxies, kOptional},
        {"peers", peers, kOptional, "Returned to nodes."},
        {"nodes", nodes, kOptional, "Returned to load balancers: the client addresses of the nodes."},
        {"redis_port", redis_port, kOptional,
         "Returned to load balancers if the Redis port is enabled for the cluster."},
        {"etcd_port", etcd_port, kOptional, "Like redis_port, but for the etcd gRPC API."},
        {"served_redis_port", served_redis_port, kOptional, "The port that a load balancer last reported."}};
  }
};

struct JoinCheck {
  std::string connect_to = {};

  Object table() {
    return {{"connect_to", connect_to, optional(text(limits::kAddressBytesMax)),
             "The host:port of the new machine. The node sends a single HTTP request to this address."}};
  }
};

struct RunningNode {
  NodeId id = {};
  std::string address = {};
  std::string peer_address = {};

  Object table() { return {{"id", id}, {"address", address}, {"peer_address", peer_address}}; }
};

struct JoinCheckResult {
  Time at = {};
  std::vector<RunningNode> nodes = {};

  Object table() {
    return {{"at", at, "The current cluster time."}, {"nodes", nodes, "The healthy members."}};
  }
};

constexpr Route<Invitation, InvitationWanted> kCreateJoinToken{"/api/v1/cluster/join-tokens", Method::kPost};
constexpr Route<List<InvitationView>> kListJoinTokens{"/api/v1/cluster/join-tokens"};
constexpr Route<> kRevokeJoinToken{"/api/v1/cluster/join-tokens/{id}", Method::kDelete};
constexpr Route<JoinAnswer, JoinRequest> kJoinCluster{"/api/v1/cluster/join", Method::kPost};
constexpr Route<JoinAnswer, JoinRequest> kRenewOwnCertificate{"/api/v1/cluster/renewal", Method::kPost};
constexpr Route<JoinCheckResult, JoinCheck> kCheckJoin{"/api/v1/cluster/join-check", Method::kPost};
constexpr Route<> kGetAuthorities{"/pki/ca.crt"};

}  // namespace patronus::contract
