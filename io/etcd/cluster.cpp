// What etcd's clients ask of a cluster: versions, nodes, and tokens.
#include <utility>

#include "io/api/operations.h"
#include "io/base/text.h"
#include "io/etcd/call.h"
#include "io/gateway/credentials.h"

namespace patronus::etcd {
namespace {

// Clients choose paths and features by it.
constexpr std::string_view kVersion = "3.4.0";

api::Step version(api::Services&, api::Call&, Now) {
  std::string body;
  json::Writer(body).begin_object().field("etcdserver", kVersion).field("etcdcluster", kVersion).finish();
  return api::json_response(200, std::move(body));
}

// The password is the secret of a program's token, and so is the token that this returns.
api::Step authenticate(api::Services& node, api::Call& call, Now now) {
  using Credentials = std::pair<std::string, std::string>;
  const std::variant<Credentials, Error> read = understand<Credentials>(call.request, [](const Message& in) {
    return Credentials{in.text("name"), std::string(trimmed(in.text("password")))};
  });
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  const auto& [name, secret] = std::get<Credentials>(read);
  if (!std::holds_alternative<Caller>(node.gateway.identify(shown::Password{name, secret}, now, true))) {
    return error_response(
        error(Code::kInvalidArgument, "authentication failed, invalid user ID or password"));
  }
  return respond(node, node.gateway.store().applied(),
                 [&](json::Writer& out) { out.field("token", secret); });
}

api::Step list_members(api::Services& node, api::Call&, Now) {
  return respond(node, node.gateway.store().applied(), [&](json::Writer& out) {
    out.begin_array("members");
    for (const NodeView& member : node.control.node_status().nodes) {
      if (member.address.empty()) continue;
      out.begin_object();
      put_number(out, "ID", number_of(member.id));
      out.field("name", member.id);
      out.begin_array("clientURLs").value(node.redirect_scheme + member.address).end();
      put_flag(out, "isLearner", !member.voter);
      out.end();
    }
    out.end();
  });
}

api::Step status(api::Services& node, api::Call&, Now) {
  const Store& store = node.gateway.store();
  return respond(node, store.applied(), [&](json::Writer& out) {
    out.field("version", kVersion);
    put_number(out, "dbSize", store.bytes());
    put_number(out, "leader", number_of(node.gateway.leader()));
    put_number(out, "raftIndex", node.gateway.commit().value);
    put_number(out, "raftTerm", node.gateway.term().value);
    put_number(out, "raftAppliedIndex", store.applied().value);
    put_number(out, "dbSizeInUse", store.bytes());
  });
}

const api::Object kVersions{"", {{"etcdserver", api::kText}, {"etcdcluster", api::kText}}};

const api::Operation kClusterOperations[] = {
    {.path = "/version",
     .id = "etcdVersion",
     .summary = "The version of etcd whose API this is",
     .ignores_query = true,
     .results = {{200, "The version.", object(kVersions)}},
     .handler = version,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/auth/authenticate",
     .id = "etcdAuthenticate",
     .summary = "A token for the name and secret of a program's token, like etcd v3",
     .freshness = api::Freshness::kCaughtUp,  // the token may be new
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "An AuthenticateResponse.", object(kMessage)}},
     .errors = {400},
     .handler = authenticate,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/cluster/member/list",
     .id = "etcdMembers",
     .summary = "The nodes and their addresses, like etcd v3",
     .description = "Clients ask for it before they authenticate.",
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A MemberListResponse.", object(kMessage)}},
     .handler = list_members,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/maintenance/status",
     .id = "etcdStatus",
     .summary = "The status of this node, like etcd v3",
     .need = api::Need::kViewer,
     .programs = api::Programs::kAll,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A StatusResponse.", object(kMessage)}},
     .handler = status,
     .translate = translate_problem},
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_cluster_operations() { return etcd::kClusterOperations; }
}  // namespace patronus::api
