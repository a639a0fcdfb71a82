#include "io/services/etcd/rpc/methods.h"
#include "io/services/endpoints.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace patronus::etcd {
namespace {

constexpr Method kMethods[] = {
    {"/etcdserverpb.KV/Range", "/v3/kv/range"},
    {"/etcdserverpb.KV/Put", "/v3/kv/put"},
    {"/etcdserverpb.KV/Txn", "/v3/kv/txn"},
    {"/etcdserverpb.KV/DeleteRange", "/v3/kv/deleterange"},
    {"/etcdserverpb.KV/Compact", "/v3/kv/compaction"},
    {"/etcdserverpb.Watch/Watch", "/v3/watch", Method::Kind::kDialogue},
    {"/etcdserverpb.Lease/LeaseGrant", "/v3/lease/grant"},
    {"/etcdserverpb.Lease/LeaseRevoke", "/v3/lease/revoke"},
    {"/etcdserverpb.Lease/LeaseKeepAlive", "/v3/lease/keepalive", Method::Kind::kRepeated},
    {"/etcdserverpb.Lease/LeaseTimeToLive", "/v3/lease/timetolive"},
    {"/etcdserverpb.Lease/LeaseLeases", "/v3/lease/leases"},
    {"/etcdserverpb.Auth/Authenticate", "/v3/auth/authenticate"},
    {"/etcdserverpb.Cluster/MemberList", "/v3/cluster/member/list"},
    {"/etcdserverpb.Maintenance/Status", "/v3/maintenance/status"},
    {"/etcdserverpb.Maintenance/Alarm", "/v3/maintenance/alarm"},
    {"/etcdserverpb.Maintenance/Defragment", "/v3/maintenance/defragment"},
    {"/v3lockpb.Lock/Lock", "/v3/lock/lock"},
    {"/v3lockpb.Lock/Unlock", "/v3/lock/unlock"},
    {"/v3electionpb.Election/Campaign", "/v3/election/campaign"},
    {"/v3electionpb.Election/Proclaim", "/v3/election/proclaim"},
    {"/v3electionpb.Election/Leader", "/v3/election/leader"},
    {"/v3electionpb.Election/Observe", "/v3/election/observe", Method::Kind::kFollowed},
    {"/v3electionpb.Election/Resign", "/v3/election/resign"},
    {"/grpc.health.v1.Health/Check", "/health/ready"},
    {"/grpc.health.v1.Health/Watch", "/health/ready", Method::Kind::kFollowed},
};

// Advice for unimplemented methods, by prefix of the method's name. The first match wins.
constexpr std::pair<std::string_view, std::string_view> kInstead[] = {
    {"/etcdserverpb.Auth/",
     "authentication is always enabled; use patronusctl token and patronusctl namespace grant"},
    {"/etcdserverpb.Cluster/", "use patronusctl node to add and remove nodes"},
    {"/etcdserverpb.Maintenance/Snapshot", "use patronusctl snapshot"},
    {"/etcdserverpb.Maintenance/MoveLeader", "use patronusctl leader transfer"},
    {"/etcdserverpb.Maintenance/Hash",
     "the nodes compare their states automatically; patronusctl doctor reports any divergence"},
    {"/etcdserverpb.Maintenance/Downgrade", "use patronusctl upgrade"},
    {"/grpc.reflection.", "supply etcd's rpc.proto to the client"},
    {"", "this port serves the etcd 3.5 API"},
};

}  // namespace

std::span<const Method> methods() { return kMethods; }

const Method* find_method(std::string_view name) {
  const auto* found = std::ranges::find(kMethods, name, &Method::name);
  return found == std::end(kMethods) ? nullptr : found;
}

const api::Target& target_of(const Method& method) {
  static const std::vector<api::Target> kTargets = [] {
    std::vector<api::Target> all;
    for (const Method& row : kMethods) {
      const api::Endpoint& endpoint = *std::ranges::find(api::endpoints(), row.path, &api::Endpoint::path);
      all.push_back({&endpoint, endpoint.operations.front()});
    }
    return all;
  }();
  return kTargets.at(static_cast<size_t>(&method - kMethods));
}

grpc::Status unimplemented(std::string_view name) {
  const auto* instead =
      std::ranges::find_if(kInstead, [&](const auto& hint) { return name.starts_with(hint.first); });
  return {grpc::Code::kUnimplemented,
          "Patronus does not implement this method: " + std::string(instead->second)};
}

}  // namespace patronus::etcd
