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

// Without a field, the request needs no body, which nodes of release 0.2.0 would refuse.
struct InvitationWanted {
  InvitationKind kind = InvitationKind::kNode;
  std::optional<uint64_t> count = {};
  std::optional<uint64_t> expires_in_seconds = {};

  Object table() {
    return {{"kind", kind, since(protocol::kBalancers, optional(kInvitationKind)),
             "node, the default, also admits load balancers. balancer never yields the cluster secret."},
            {"count", count, since(protocol::kBalancers, optional(integer(1, limits::kJoinCountMax, 1))),
             "How many machines it admits."},
            {"expires_in_seconds", expires_in_seconds,
             since(protocol::kBalancers, optional(integer(in_ms(limits::kJoinTokenLifeMin) / 1000,
                                                          in_ms(limits::kJoinTokenLifeMax) / 1000,
                                                          in_ms(limits::kJoinTokenLife) / 1000)))}};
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
             {"count", count, kLater, "How many machines it admits."},
             {"used_by", used_by, kLater, "Their names."},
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
    return {
        {"id", id, optional(text(limits::kAccountBodyBytesMax)), "The node's id."},
        {"balancer", balancer, optional(text(1, limits::kJoinNameBytesMax)),
         "Instead of id: the name under which clients reach the load balancer."},
        {"certificate", certificate, optional(text(limits::kJoinRecordBytesMax)),
         "Instead of id, to renew: the load balancer's present certificate, in PEM."},
        {"names", names, optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kJoinNamesMax)),
         "Host names and addresses under which clients reach it."},
        {"certificate_request", certificate_request, text(limits::kJoinRecordBytesMax), "PKCS #10, in PEM."},
        {"served_redis_port", served_redis_port,
         since(protocol::kApplications, optional(integer(0, UINT16_MAX))),
         "With certificate: where the load balancer serves Redis clients with TLS; 0: nowhere."}};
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
    return {{"node", node, kOptional},
            {"balancer", balancer, kOptional},
            {"certificate", certificate},
            {"not_after", not_after},
            {"authorities", authorities},
            {"revocations", revocations},
            {"cluster_secret", cluster_secret, kOptional, "Only for a node that has nothing yet."},
            {"trusted_proxies", trusted_proxies, kOptional},
            {"peers", peers, kOptional, "For a node."},
            {"nodes", nodes, kOptional, "For a load balancer: where clients reach them."},
            {"redis_port", redis_port, kOptional, "For a load balancer, if the cluster has turned it on."},
            {"etcd_port", etcd_port, kOptional, "The same for etcd's gRPC API."},
            {"served_redis_port", served_redis_port, kOptional, "What a load balancer has last reported."}};
  }
};

struct JoinCheck {
  std::string connect_to = {};

  Object table() {
    return {{"connect_to", connect_to, optional(text(limits::kAddressBytesMax)),
             "host:port of the new machine, to which the node sends one HTTP request."}};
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

  Object table() { return {{"at", at, "The cluster's time."}, {"nodes", nodes, "The healthy members."}}; }
};

constexpr Route<Invitation, InvitationWanted> kCreateJoinToken{"/api/v1/cluster/join-tokens", Method::kPost};
constexpr Route<List<InvitationView>> kListJoinTokens{"/api/v1/cluster/join-tokens"};
constexpr Route<> kRevokeJoinToken{"/api/v1/cluster/join-tokens/{id}", Method::kDelete};
constexpr Route<JoinAnswer, JoinRequest> kJoinCluster{"/api/v1/cluster/join", Method::kPost};
constexpr Route<JoinAnswer, JoinRequest> kRenewOwnCertificate{"/api/v1/cluster/renewal", Method::kPost};
constexpr Route<JoinCheckResult, JoinCheck> kCheckJoin{"/api/v1/cluster/join-check", Method::kPost};
constexpr Route<> kGetAuthorities{"/pki/ca.crt"};

}  // namespace patronus::contract
