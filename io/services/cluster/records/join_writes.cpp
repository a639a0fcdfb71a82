#include "io/services/cluster/records/join_writes.h"

#include <utility>

#include "io/contract/cluster/balancer_limits.h"
#include "io/node/operations/responses.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

// An attempt fails only if another request has succeeded, so this is enough for all machines of one
// invitation and all load balancers at once.
constexpr size_t kPlanAttemptsMax = limits::kJoinCountMax + limits::kBalancersMax + 1;

Step attempt_plan(const StateView& state, const std::optional<Caller>& caller, JoinPlanner plan, Now now,
                  size_t attempts_left) {
  if (attempts_left == 0)
    return Problem::unavailable("contended", "too many concurrent changes to the same records; try again");
  JoinChange change(state);
  auto respond = TRY(plan(change, now));
  if (change.batch().then.empty()) return respond(now);
  ClientWrite write = caller ? write_by(*caller, change.batch()) : write_by_node(change.batch());
  return Write{std::move(write),
               [&state, caller, plan = std::move(plan), respond = std::move(respond), attempts_left](
                   const WriteResult& result, Now later) -> Step {
                 if (result.outcome == Outcome::kOk) return respond(later);
                 if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
                 return attempt_plan(state, caller, plan, later, attempts_left - 1);
               }};
}

}  // namespace

Step write_planned(const StateView& state, const std::optional<Caller>& caller, JoinPlanner plan, Now now) {
  return attempt_plan(state, caller, std::move(plan), now, kPlanAttemptsMax);
}

}  // namespace patronus::api
