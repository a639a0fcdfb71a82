#include "io/services/backups/restores.h"

#include <algorithm>
#include <array>

#include "core/node/memory/limits.h"
#include "core/node/node.h"
#include "io/base/time_text.h"
#include "io/base/values/size.h"
#include "io/contract/backups/snapshots.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/services/backups/restore_selection.h"
#include "io/services/backups/service.h"

namespace patronus::api {
namespace {

constexpr Duration kQueryRetry = std::chrono::milliseconds(50);
constexpr Duration kPlanPause = std::chrono::milliseconds(1);
// In the order of RestoreRun::Stage.
constexpr std::array kStageNames{"beginning", "staging", "finishing", "discarding", "done", "failed"};

std::string name_of(const BeginRestoreOp& begun) { return snapshot_id({begun.snapshot, begun.hash, 0}); }

}  // namespace

std::optional<Problem> RestoreHandler::begin(const Call& call, Now now) {
  contract::RestoreRequest wish;
  if (auto wrong = read_into(wish, call, nullptr, {limits::kOperatorBodyBytesMax})) return wrong;
  if (!is_snapshot_id(wish.id)) return Problem::invalid("bad_snapshot", "id is not a valid snapshot name");
  if (auto wrong = obstacle(now)) return wrong;
  RestoreSelection selection = TRY(selection_of(wish));
  asked_ = Asked{call.id, call.origin, *call.caller, std::move(wish)};
  target_ = {node_.store().version(),
             std::make_shared<const std::vector<LeaseId>>(node_.store().leases().all()),
             node_.store().quota(), std::move(selection), asked_->wish.app.value_or("")};
  auto sites = std::make_shared<std::vector<std::string>>();
  node_.store().for_each_named_row([&](const NamedRow& row) {
    if (row.kind == RowKind::kSite) sites->emplace_back(row.id);
  });
  node_.store().meter().add(sites->size() * limits::kLookedKeyWork);
  target_.sites = std::move(sites);
  readings_ = 0;
  check_begun_ = false;
  next_query_ = now.mono;
  return std::nullopt;
}

std::optional<Problem> RestoreHandler::obstacle(Now now) const {
  if (asked_) {
    return Problem::conflict("restore_under_way", "this node is already restoring snapshot " +
                                                      asked_->wish.id + " for user " + asked_->caller.user +
                                                      "; see GET /api/v1/snapshots/restore");
  }
  const Staging& staging = node_.store().staging();
  const std::optional<Restoration>& last = staging.last();
  if (!last || last->stage != RestoreStage::kStaging || staging.is_idle(node_.raft().lease_ms(now)))
    return std::nullopt;
  return Problem::conflict("restore_under_way",
                           "a restore of snapshot " + name_of(last->begun) + " has been in progress since " +
                               rfc3339(last->began_wall_ms) +
                               (last->by.empty() ? "" : ", started by user " + last->by));
}

std::optional<SnapshotQuery> RestoreHandler::next_query(uint64_t ticket, Now now) {
  if (!asked_ || ticket_ || now.mono < next_query_) return std::nullopt;
  if (planner_) {
    advance_plan(now);
    return std::nullopt;
  }
  SnapshotQuery query;
  query.ticket = ticket;
  query.id = asked_->wish.id;
  query.target = target_;
  if (!run_) {
    query.task = SnapshotTask::kCheck;
    query.from_start = !check_begun_;
  } else {
    if (!run_->wants_piece()) return std::nullopt;
    query.task = SnapshotTask::kRows;
    query.from_start = !reading_begun_;
    run_->asked_for_piece();
  }
  ticket_ = ticket;
  return query;
}

void RestoreHandler::refused_query(Now now) {
  ticket_.reset();
  next_query_ = now.mono + kQueryRetry;
  if (run_) run_->forget_question();
}

bool RestoreHandler::snapshot_answered(SnapshotAnswer& answer, Now now) {
  if (!ticket_ || answer.ticket != *ticket_) return false;
  ticket_.reset();
  next_query_ = now.mono;
  if (!run_) {
    checked(answer, now);
    return true;
  }
  reading_begun_ = true;
  if (!answer.failure.empty() || !answer.damage.empty()) {
    run_->source_failed(answer.failure.empty() ? "the snapshot is corrupt: " + answer.damage : answer.failure,
                        now.mono);
  } else if (answer.found.empty()) {
    run_->source_failed("the snapshot no longer exists on this node", now.mono);
  } else {
    run_->set_preparing(node_.store().is_restore_behind());
    run_->piece(Blob(std::move(answer.bytes)), answer.rows, answer.at_end, now.mono);
  }
  tell();
  return true;
}

void RestoreHandler::checked(const SnapshotAnswer& looked, Now now) {
  check_begun_ = true;
  if (!looked.failure.empty()) return refuse(Problem::unavailable("snapshot_failed", looked.failure));
  if (!looked.damage.empty())
    return refuse(Problem::invalid("damaged_snapshot",
                                   "snapshot " + asked_->wish.id + " is not valid: " + looked.damage));
  if (looked.found.empty()) {
    return refuse(Problem::not_found("no_such_snapshot",
                                     "this node does not have snapshot " + asked_->wish.id +
                                         "; replay the archive again, or upload the snapshot with PUT"));
  }
  if (!looked.at_end || !looked.content) return;
  // The first reading finds an application's namespaces, and the second counts their keys.
  if (asked_->wish.app && readings_ < 2) {
    Checked<RestoreSelection> found =
        selection_in(asked_->wish, *looked.content, readings_++ > 0, node_.store());
    if (!found.ok()) return refuse(found.error());
    check_begun_ = *found == target_.selection && readings_ == 2;
    target_.selection = std::move(*found);
    if (!check_begun_) return;
  }
  if (const auto problem = misfit(*looked.content)) return refuse(*problem);
  if (const auto problem = lack_of_memory(*looked.content, now)) return refuse(*problem);
  planner_.emplace(asked_->wish, target_.selection, *looked.content, is_own(looked.content->cluster));
  advance_plan(now);
}

void RestoreHandler::advance_plan(Now now) {
  next_query_ = now.mono + kPlanPause;
  const contract::RestoreRequest& request = asked_->wish;
  if ((request.dry_run || request.refuse_later_writes) && !planner_->scan(node_.store().kv())) return;
  RestorePlanner planner = *std::exchange(planner_, std::nullopt);
  const contract::RestorePlan plan = planner.finish(node_.store(), node_.cluster_stamp(now).wall_ms);
  if (request.dry_run) return answer(respond_with(plan));
  if (request.refuse_later_writes && plan.later_writes != 0U)
    return refuse(Problem::conflict("later_writes",
                                    "there are new writes that this restore would discard, so nothing was "
                                    "changed; preview the restore again"));
  start(planner.content(), plan, now);
}

// A snapshot of another cluster is easily chosen by mistake, and its keys may mean something else here. So it
// needs "other_cluster".
std::optional<Problem> RestoreHandler::misfit(const SnapshotContent& content) const {
  if (is_own(content.cluster) || asked_->wish.other_cluster)
    return check_selection(asked_->wish, target_.selection, content, node_.store());
  return Problem::conflict("other_cluster", "the snapshot is from cluster " + content.cluster.hex() +
                                                ", but this is cluster " +
                                                node_.raft().hard_state().cluster_id.hex() +
                                                "; if this is intended, set \"other_cluster\": true");
}

// Each node builds the snapshot's keys beside the present ones.
std::optional<Problem> RestoreHandler::lack_of_memory(const SnapshotContent& content, Now now) const {
  const size_t needed = node_.store().memory_to_restore(content.staged_bytes, content.cost, content.keys);
  // A small one fits into what every node keeps free.
  if (needed <= limits::kMemoryHeadroomMin / 6) return std::nullopt;
  for (const auto& [id, report] : reports_(now)) {
    if (!report.memory || needed <= report.memory->unclaimed_bytes) continue;
    return Problem::conflict(
        "not_enough_memory",
        "this restore requires " + rounded_size(needed) + " of memory on each node, but node " + id +
            " has only " + rounded_size(report.memory->unclaimed_bytes) + " available out of " +
            rounded_size(report.memory_bytes) +
            "; nothing was changed. Add memory to the nodes, or restore one application at a time");
  }
  return std::nullopt;
}

bool RestoreHandler::is_own(const ClusterId& cluster) const {
  return cluster == node_.raft().hard_state().cluster_id ||
         std::ranges::contains(node_.store().members().former(), cluster);
}

void RestoreHandler::start(const SnapshotContent& content, const contract::RestorePlan& plan, Now now) {
  const std::string id = auth::new_id(crypto_);
  const BeginRestoreOp begun{id,           content.snapshot.index, content.snapshot.hash, content.cluster,
                             content.rows, target_.selection};
  const bool is_whole = target_.selection.empty();
  const FinishRestoreOp finish{id, content.rows, content.rows_hash, is_whole && !asked_->wish.keep_sessions,
                               is_whole ? content.quota : 0};
  contract::RestoreStatus response{
      .state = kStageNames[0], .id = plan.id, .rows_done = 0, .rows_total = content.rows};
  told_ = Told{id,
               {.id = plan.id,
                .by = asked_->caller.user,
                .driven_here = true,
                .rows_total = content.rows,
                .keys_left_out = plan.keys_left_out,
                .left_out = plan.left_out,
                .left_out_text = plan.left_out_text,
                .namespaces = plan.namespaces}};
  std::deque<WriteOp> afterwards;
  if (application_returns(asked_->wish, content, node_.store())) {
    const std::string& name = told_->status.application = response.application = *asked_->wish.app;
    response.token = auth::new_api_token(crypto_);
    told_->token_id = auth::api_token_id(response.token, crypto_);
    const std::string creator(node_.store().registry().user_behind(asked_->caller.user));
    const ApiToken token{name, UserRole::kOperator, {}, node_.cluster_stamp(now).wall_ms, 0, creator};
    afterwards = application_writes(name, content, node_.store(), {told_->token_id, token});
  }
  run_.emplace(begun, finish, now.mono, std::move(afterwards));
  next_query_ = now.mono;
  reading_begun_ = false;
  const std::string rest = is_whole ? ", " + std::to_string(content.sites) + " sites and " +
                                          std::to_string(content.policies) + " policies"
                                    : " from " + selection_text(target_.selection);
  notice_ = "restoring snapshot " + asked_->wish.id + " into the cluster: " + std::to_string(content.keys) +
            " keys" + rest + ", requested by user " + asked_->caller.user;
  if (content.left_out.all() > 0) *notice_ += "; " + content.left_out.text();
  tell();
  answer_ = {asked_->request, respond_with(response, 202)};
}

// Answers the request without starting a restore.
void RestoreHandler::answer(http::Response&& response) {
  answer_ = {asked_->request, std::move(response)};
  asked_.reset();
}

std::optional<ClientWrite> RestoreHandler::next_write(RequestId request, Now now) {
  if (!run_) return std::nullopt;
  std::optional<RestoreRun::Write> wanted = run_->next_write(now.mono);
  if (!wanted) {
    tell();
    return std::nullopt;
  }
  ClientWrite write;
  write.request = request;
  write.op = std::move(wanted->op);
  write.deadline = now.mono + limits::kRestoreWriteTimeout;
  if (wanted->for_user) write.authority = asked_->caller.authority(role_for(write.op));
  writes_.emplace(request.value, wanted->ticket);
  return write;
}

bool RestoreHandler::answered(RequestId request, const WriteResult& result, Now now) {
  const auto at = writes_.find(request.value);
  if (at == writes_.end()) return false;
  const uint64_t ticket = at->second;
  writes_.erase(at);
  if (run_) {
    run_->set_preparing(node_.store().is_restore_behind());
    // The write that creates the application fails if it is repeated after a lost response.
    run_->answered(ticket, node_.store().api_token(told_->token_id) != nullptr ? WriteResult() : result,
                   now.mono);
  }
  tell();
  return true;
}

// Updates what GET reports; if the run is over, makes room for the next one.
void RestoreHandler::tell() {
  if (!run_) return;
  contract::RestoreStatus& status = told_->status;
  status.state = kStageNames.at(std::to_underlying(run_->stage()));
  status.rows_done = run_->rows_staged();
  told_->as_of = node_.store().applied();
  if (run_->failure()) status.error = run_->failure()->reason;
  if (!run_->is_over()) return;
  // On success every node logs that itself, when it applies the last entry.
  if (run_->failure()) notice_ = "failed to restore snapshot " + status.id + ": " + status.error;
  run_.reset();
  asked_.reset();
}

std::optional<std::pair<RequestId, http::Response>> RestoreHandler::take_answer() {
  return std::exchange(answer_, std::nullopt);
}

Instant RestoreHandler::deadline() const {
  if (answer_) return next_query_;
  if (!asked_) return Instant::never();
  const bool asks = !ticket_ && (!run_ || run_->wants_piece());
  return std::min(run_ ? run_->deadline() : Instant::never(), asks ? next_query_ : Instant::never());
}

http::Response RestoreHandler::show() const {
  if (asked_ && !run_)
    return respond_with(contract::RestoreStatus{
        .state = "checking", .id = asked_->wish.id, .by = asked_->caller.user, .driven_here = true});
  const std::optional<Restoration>& last = node_.store().staging().last();
  // Report this node's own run, unless the log shows a later one by another node.
  const bool is_told_here =
      told_ && (!last || last->begun.id == told_->id || run_ || last->since <= told_->as_of);
  const bool is_same = last && told_ && last->begun.id == told_->id;
  const Restoration* of_log = last && (!is_told_here || is_same) ? &*last : nullptr;
  contract::RestoreStatus status{.state = "none"};
  if (is_told_here) {
    status = told_->status;
  } else if (of_log != nullptr) {
    const bool has_failed = of_log->stage == RestoreStage::kAbandoned;
    status = {has_failed ? "failed" : "staging", name_of(of_log->begun), of_log->by, false};
    if (has_failed) status.error = "the restore was aborted; query the node that started it for the reason";
  }
  if (of_log == nullptr) return respond_with(status);
  status.rows_done = of_log->rows;
  status.rows_total = of_log->begun.rows;
  status.began_at = contract::Time{of_log->began_wall_ms};
  if (of_log->stage == RestoreStage::kDone) {
    if (status.application.empty() || node_.store().api_token(told_->token_id) != nullptr) {
      status.state = "done";
      status.error.clear();
    } else if (!status.error.empty()) {
      status.error = "the keys were restored, but application " + status.application +
                     " was not: " + status.error + ". Run the restore again";
    }
    status.ended_at = contract::Time{of_log->ended_wall_ms};
    status.revision = of_log->revision;
    status.keys_put = of_log->counts.put;
    status.keys_deleted = of_log->counts.deleted;
    status.keys_unchanged = of_log->counts.unchanged;
    status.sessions_ended = of_log->counts.sessions_ended;
  }
  return respond_with(status);
}

namespace {

Step get_restore(BackupService& node, Call&, Now) { return node.restore.show(); }

Step begin_restore(BackupService& node, Call& call, Now now) {
  if (auto refused = node.restore.begin(call, now)) return std::move(*refused);
  return Later{};
}

const Operation kRestoreOperations[] = {
    {.route = contract::kGetRestore,
     .id = "restoreStatus",
     .summary = "Get the current or most recent restore into the running cluster",
     .description = "Any node can respond. The node that received the restore request has the most detail, "
                    "such as the cause of a failure.",
     .freshness = Freshness::kAny,
     .query = {kAboutNode},
     .results = {{200, "The progress or result of the restore."}},
     .handler = get_restore},
    {.route = contract::kBeginRestore,
     .id = "restore",
     .summary = "Restore the running cluster's keys, sites and policies from a snapshot on this node",
     .description =
         "The entire snapshot is read and verified first. Its keys, sites and policies are then staged in "
         "the log without taking effect, and a single entry replaces the state atomically on every node. "
         "Unchanged items keep their revisions; all others get the revision of that entry. Users, tokens, "
         "grants, probe keys, members and the audit log are not restored. All sessions except the caller's "
         "are revoked unless keep_sessions is set. With namespaces or app, only the keys in those namespaces "
         "are replaced, and no sessions are revoked. A removed app returns with a new token. With dry_run, "
         "nothing changes. Returns 409 if another restore is in progress, the snapshot is from another "
         "cluster, a copy would allow broader access than its original, a name is taken, or a node has "
         "insufficient memory.",
     .writes = false,
     .query = {kAboutNode},
     .results = {{200, "The snapshot is valid; the response describes what a restore would do (dry_run)."},
                 {202,
                  "The snapshot is valid and the restore has started; use GET to follow its progress.",
                  {},
                  object<contract::RestoreStatus>()}},
     .errors = {404, 409},
     .handler = begin_restore},
};

}  // namespace

std::span<const Operation> restore_operations() { return kRestoreOperations; }

}  // namespace patronus::api
