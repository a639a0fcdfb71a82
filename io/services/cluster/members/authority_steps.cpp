// Replaces the CA without downtime, in steps: all machines trust both CAs, then all get new certificates,
// then all stop trusting the old CA.
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "io/contract/codec.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/services/authority/authority_change.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/records/balancer_records.h"
#include "io/services/cluster/records/join_writes.h"
#include "io/services/cluster/service.h"
#include "io/services/cluster/status/cluster.h"

namespace patronus::api {
namespace {

using contract::AuthorityStep;

constexpr size_t kLaggardsShown = 20;

contract::AuthorityProgress authority_progress(const ClusterService& node, Now now) {
  contract::AuthorityProgress progress{authority_change(node.state)};
  if (!progress.change || progress.change->step == AuthorityStep::kDone) return progress;
  const Index step = progress.change->revision;
  const auto add = [&](contract::AuthorityLaggard laggard) {
    if (++progress.waiting_count <= kLaggardsShown) progress.waiting.push_back(std::move(laggard));
  };
  const ReportsById reports = all_reports(node, now);
  const auto add_node = [&](const NodeId& id, bool is_member) {
    const auto report = reports.find(id);
    if (report != reports.end() && report->second.authority_step == step) return;
    add({(is_member ? "node " : "replica ") + id, is_member,
         report == reports.end() ? "it is not reporting" : report->second.authority_problem});
  };
  for (const Member& member : node.gateway.configuration().members) add_node(member.id, true);
  for (const auto& [id, replica] : node.state.replicas().all()) add_node(id, false);
  for (const auto& [name, stored] : stored_balancers(node.state)) {
    if (!has_completed(node.state, std::string(kBalancerStepPrefix) + name, step))
      add({"load balancer " + name});
  }
  // Site agents matter only in the first step: they have no certificate, and drop the old CA whenever they
  // next connect.
  if (progress.change->step != AuthorityStep::kTrust) return progress;
  node.bundled.for_each_agent([&](const std::string& id, const std::string& name) {
    if (!has_completed(node.state, std::string(kSiteStepPrefix) + id, step)) add({name});
  });
  return progress;
}

// Why the step can't follow the present one.
std::optional<Problem> refuse_authority_step(const contract::AuthorityProgress& progress,
                                             const contract::AuthorityStepRequest& request,
                                             bool is_same_authority) {
  const AuthorityStep present = progress.change ? progress.change->step : AuthorityStep::kDone;
  if (request.step == AuthorityStep::kTrust &&
      (present == AuthorityStep::kDone || present == AuthorityStep::kTrust))
    return std::nullopt;
  if (!is_same_authority || std::to_underlying(request.step) != std::to_underlying(present) + 1)
    return Problem::conflict("wrong_step",
                             "this is not the next step of the CA replacement that is in progress");
  if (progress.waiting.empty() || (request.force && !progress.waiting.front().required)) return std::nullopt;
  return Problem::conflict("step_incomplete",
                           progress.waiting.front().name + " has not completed the current step");
}

Checked<JoinResponder> plan_authority_step(const ClusterService& node,
                                           const contract::AuthorityStepRequest& request,
                                           const NodeAuthority& next, JoinChange& change, Now now) {
  JoinResponder respond = [&node](Now later) -> Step {
    return respond_with(authority_progress(node, later));
  };
  const contract::AuthorityProgress progress = authority_progress(node, now);
  const bool is_same_authority = progress.change && progress.change->authorities == next.roots;
  if (is_same_authority && progress.change->step == request.step) return respond;
  if (auto refusal = refuse_authority_step(progress, request, is_same_authority)) return std::move(*refusal);
  std::optional<StoredAuthority> stored = stored_authority(node.state);
  contract::AuthorityChange record{
      request.step, {}, node.control.node_status().cluster_id.hex(), next.roots, request.revocations};
  record.retired = request.step != AuthorityStep::kTrust ? progress.change->retired
                   : stored                              ? stored->roots
                                                         : request.retired;
  if (record.retired.size() + next.roots.size() + next.certificate.size() > limits::kJoinRecordBytesMax)
    return Problem::invalid("invalid_authority",
                            "the old and new CA certificates together are too large to store");
  const std::string both = record.retired + next.roots;
  if (request.step == AuthorityStep::kReissue)
    stored = {next.certificate, node.crypto.wrap(next.key, kAuthorityKeyPlace), both, next.pin,
              next.not_after};
  change.depend_on(kAuthorityChangeKey);
  change.depend_on(kAuthorityKey);
  change.put(kAuthorityChangeKey, contract::to_json(record));
  if (!stored) return respond;
  stored->roots = request.step < AuthorityStep::kDrop ? both : next.roots;
  change.put(kAuthorityKey, encode(*stored));
  return respond;
}

Step get_authority_change(ClusterService& node, Call&, Now now) {
  return respond_with(authority_progress(node, now));
}

Step take_authority_step(ClusterService& node, Call& call, Now now) {
  contract::AuthorityStepRequest request;
  if (auto wrong = read_into(request, call)) return std::move(*wrong);
  if (!node.joins.issuer) return no_node_authority();
  if (request.revocations.empty() && !node.revocations_pem.empty())
    return Problem::invalid("invalid_authority",
                            "the nodes use revocation lists, so the new CA needs a ca.crl");
  auto next =
      node.joins.issuer->check_authority({request.node_authority, request.authorities, request.revocations,
                                          node.cluster_stamp(now).wall_ms / 1000});
  if (!next.ok()) return Problem::invalid("invalid_authority", next.message());
  const auto plan = [&node, request, checked = std::move(*next)](JoinChange& change, Now at) {
    return plan_authority_step(node, request, checked, change, at);
  };
  return write_planned(node.state, call.caller, plan, now);
}

const Operation kAuthorityOperations[] = {
    {.route = contract::kGetAuthorityChange,
     .id = "authorityChange",
     .summary = "Get the progress of a CA replacement",
     .since = protocol::kAuthorityChanges,
     .results = {{200, "The current step and the machines that have not completed it."}},
     .handler = get_authority_change},
    {.route = contract::kTakeAuthorityStep,
     .id = "takeAuthorityStep",
     .summary = "Start the next step of a CA replacement",
     .description =
         "Steps must be taken in order, each with the same files. Repeating the current step has no effect.",
     .since = protocol::kAuthorityChanges,
     .results = {{200, "The step has started."}},
     .errors = {409},
     .handler = take_authority_step},
};

}  // namespace

std::span<const Operation> authority_operations() { return kAuthorityOperations; }

}  // namespace patronus::api
