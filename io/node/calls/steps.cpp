// What handlers return (io/node/operations/call.h): sends responses, and gives the others what they wait for.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/node/calls/dispatcher.h"
#include "io/node/limits.h"
#include "io/node/operations/record_type.h"

namespace patronus {
namespace {

api::Problem read_problem(ReadFailure failure) {
  switch (failure) {
    case ReadFailure::kNoLeader:
      return api::Problem::unavailable(
          "no_leader", "there is no known leader, so this node cannot confirm that its data is current");
    case ReadFailure::kTimeout:
      return api::Problem::unavailable("no_quorum", "timed out waiting for a quorum to confirm the read");
    case ReadFailure::kBusy:
      return api::Problem::unavailable("busy", "too many pending reads");
    case ReadFailure::kRevisionNotReached:
      return api::Problem::unavailable("revision_not_reached",
                                       "timed out waiting for this node to apply min_revision");
    case ReadFailure::kTooStale:
      return api::Problem::unavailable(
          "too_stale", "this node's state may be older than max_staleness, and no leader has confirmed it");
  }
  return api::Problem::unavailable("unavailable", "the read could not be served");
}

// A stale read says how stale it may be, if this node knows.
void note_staleness(const ReadResult& read, http::Response& response) {
  if (!read.staleness) return;
  // Rounded up, because it is an upper bound.
  response.headers.push_back(
      {"X-Patronus-Staleness-Ms", std::to_string((read.staleness->count() + 999'999) / 1'000'000)});
}

}  // namespace

void Dispatcher::take_step(RequestId id, Waiting&& waiting, api::Step&& step, Now now) {
  std::visit([&](auto&& next) { perform(id, std::move(waiting), std::move(next), now); },
             static_cast<api::AnyStep&&>(step));
}

void Dispatcher::perform(RequestId, Waiting&& waiting, http::Response&& response, Now now) {
  answer(waiting, std::move(response), now);
}

void Dispatcher::perform(RequestId, Waiting&& waiting, api::Problem&& problem, Now now) {
  answer(waiting, problem, now);
}

// A write with its own patience only renews the client's place in a queue. It doesn't count for the user's
// share.
void Dispatcher::perform(RequestId id, Waiting&& waiting, api::Write&& step, Now now) {
  step.write.x_request_id = waiting.request_id;
  waiting.has_written = std::exchange(waiting.write_began, now.mono) != Instant::never();
  waiting.then = std::move(step.then);
  Waiting& kept = await_core(id, std::move(waiting));
  if (step.patience) return gateway_.submit({this, id}, std::move(step.write), now, step.patience);
  gateway_.submit_counted({this, id}, std::move(step.write), kept.user, kept.body_bytes, now);
}

// A request that has written once goes on, since its next write may undo the first.
bool Dispatcher::is_abandoned(RequestId request) const {
  const Waiting& waiting = waiting_.at(request.value);
  return !waiting.has_written && !clients_.contains(waiting.conn) && relays_.asker(waiting.conn) == nullptr;
}

void Dispatcher::turned_away(RequestId request, Now now) {
  const std::optional<Waiting> refused = take_waiting(request.value);
  answer(*refused,
         api::Problem::too_many_requests(
             "too_many_writes", "you have too many writes in progress; wait for some to complete", 1),
         now);
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::Read&& step, Now now) {
  waiting.then = std::move(step.then);
  // The response may come at once, and end the request.
  const std::shared_ptr<const activity::Ledger> ledger = waiting.counted.ledger;
  await_core(id, std::move(waiting), &step.read);
  if (ledger) return gateway_.submit_read({this, id}, std::move(step.read), ledger->name, now);
  gateway_.submit({this, id}, std::move(step.read), now);
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::ChangeLeader&& step, Now now) {
  waiting.then = std::move(step.then);
  await_core(id, std::move(waiting));
  gateway_.submit({this, id}, std::move(step.transfer), now);
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::HashPassword&& step, Now now) {
  step.job.id = id.value;
  if (BUGGIFY(kPasswordsFull) || !listener_.hash_password(std::move(step.job))) {
    api::Step refused = step.then({id.value, auth::PasswordOutcome::kBusy, {}}, now);
    return take_step(id, std::move(waiting), std::move(refused), now);
  }
  waiting.then = std::move(step.then);
  waiting_.emplace(id.value, std::move(waiting));
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::AskSnapshots&& step, Now now) {
  waiting.then = std::move(step.then);
  waiting_.emplace(id.value, std::move(waiting));
  if (step.query) step.query->ticket = id.value;
  if (step.query ? listener_.query_snapshots(std::move(*step.query)) : listener_.make_snapshot(id.value))
    return;
  const std::optional<Waiting> refused = take_waiting(id.value);
  answer(
      *refused,
      api::Problem::unavailable("busy", "a snapshot is being created, or too many snapshots are being read"),
      now);
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::AskHistory&& step, Now now) {
  step.query.ticket = id.value;
  if (!ports_.query_history(std::move(step.query))) {
    return answer(
        waiting,
        api::Problem::unavailable(
            "no_history", "this node does not store history, or too many history requests are pending"),
        now);
  }
  waiting.then = std::move(step.then);
  waiting_.emplace(id.value, std::move(waiting));
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::AskNodes&& step, Now now) {
  const auto done = [this, id](const std::shared_ptr<const activity::Gathered>& all) {
    gathered_.emplace_back(id.value, all);
  };
  if (!activity_.gatherer().ask(std::move(step.query), done, now))
    return answer(waiting, api::Problem::unavailable("busy", "too many requests are waiting for other nodes"),
                  now);
  waiting.then = std::move(step.then);
  await_core(id, std::move(waiting)).only_reads = true;
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::Fetch&& step, Now now) {
  step.request.ticket = id.value;
  if (!ports_.fetch(std::move(step.request))) {
    api::Step refused = step.then({.ticket = id.value, .error = "too many pending outbound requests"}, now);
    return take_step(id, std::move(waiting), std::move(refused), now);
  }
  waiting.then = std::move(step.then);
  waiting_.emplace(id.value, std::move(waiting));
}

bool Dispatcher::is_gone(ConnId conn) const {
  if (MUTANT(kLockForTheGone)) return false;
  const CallingClient* client = client_of(conn);
  return client == nullptr || client->has_left();
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::Pause&& step, Now now) {
  waiting.counted.has_paused = true;
  const bool has_left = is_gone(waiting.conn);
  // One that only ends its turn takes no share.
  if (has_left || (step.until != Instant{} && pauses_.shares.take(waiting.user, 1) == 0)) {
    api::Step end = step.then(has_left ? api::Pause::Reason::kClientLeft : api::Pause::Reason::kEnding, now);
    return take_step(id, std::move(waiting), std::move(end), now);
  }
  if (pauses_.all.empty()) pauses_.next = Instant::never();
  pauses_.next = std::min(pauses_.next, step.until);
  pauses_.all.emplace_back(std::move(waiting), std::move(step));
}

void Dispatcher::serve_pauses(Now now) {
  if (pauses_.all.empty()) return;
  const uint64_t released = gateway_.store().kv().released();
  const bool is_released = released != pauses_.released && !MUTANT(kPollForLocks);
  const Index applied = gateway_.store().applied();
  const bool is_over = std::exchange(pauses_.applied, applied) != applied &&
                       std::ranges::any_of(pauses_.all, [](const auto& one) {
                         return one.second.is_over && one.second.is_over();
                       });
  if (now.mono < pauses_.next && !is_released && !is_over && !draining_) return;
  pauses_.released = released;
  pauses_.next = Instant::never();
  // Continuing may lead to another pause at once.
  for (auto& [waiting, pause] : std::exchange(pauses_.all, {})) {
    if (pause.until != Instant{}) pauses_.shares.give_back(waiting.user, 1);
    const auto reason = is_gone(waiting.conn) ? api::Pause::Reason::kClientLeft
                        : draining_           ? api::Pause::Reason::kEnding
                                              : api::Pause::Reason::kProgress;
    api::Step step = pause.then(reason, now);
    take_step(RequestId{next_request_++}, std::move(waiting), std::move(step), now);
  }
}

void Dispatcher::perform(RequestId, Waiting&& waiting, api::Reply&& step, Now now) {
  if (!step.only_if_unread || is_gone(waiting.conn))
    gateway_.submit({}, ClientWrite{{}, std::move(step.write), std::nullopt, {}}, now);
  if (!step.response.ok()) return answer(waiting, step.response.error(), now);
  answer(waiting, *std::move(step.response), now);
}

void Dispatcher::perform(RequestId, Waiting&& waiting, api::BeginStream&& step, Now now) {
  if (draining_) {
    return answer(waiting,
                  api::Problem::unavailable("busy", "this node is draining; connect to another node"), now);
  }
  Shares& shares = waiting.is_rpc ? grpc_streams_ : http_streams_;
  std::string application(gateway_.application_of(waiting.user));
  if (!shares.has_room(waiting.user, 1)) {
    table_.note({std::string("a client has reached its stream limit (") +
                     (waiting.is_rpc ? "PATRONUS_ETCD_STREAMS)" : "PATRONUS_HTTP_STREAMS)"),
                 application});
    return answer(
        waiting,
        api::Problem::too_many_requests("too_many_streams",
                                        "you have too many open streams on this node; close some of them", 1),
        now);
  }
  step.response.streams = true;
  answer(waiting, std::move(step.response), now);
  // The client may be gone, or have sent a HEAD request.
  CallingClient* client = client_of(waiting.conn);
  if (client == nullptr || client->outlet() == nullptr) return;
  streams_.add(waiting.conn, *client->outlet(), std::move(step.stream),
               {&shares, waiting.user, std::move(application)});
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::Later&&, Now) {
  waiting_.emplace(id.value, std::move(waiting));
}

Dispatcher::Waiting& Dispatcher::await_core(RequestId id, Waiting&& waiting, const ClientRead* read) {
  waiting.only_reads = read != nullptr;
  waiting.reads_state = read != nullptr && std::holds_alternative<ReachedQuery>(read->query);
  if (const auto at = clients_.find(waiting.conn); at != clients_.end()) at->second.request = id.value;
  return waiting_.emplace(id.value, std::move(waiting)).first->second;
}

std::optional<Dispatcher::Waiting> Dispatcher::take_waiting(uint64_t id) {
  auto node = waiting_.extract(id);
  return node.empty() ? std::nullopt : std::optional(std::move(node.mapped()));
}

void Dispatcher::answered(RequestId request, const Answer& core_answer, Now now) {
  if (const auto* write = std::get_if<WriteResult>(&core_answer);
      write && subjects_.job().answered(request, *write, now))
    return;
  const auto* read = std::get_if<ReadResult>(&core_answer);
  if (read == nullptr) return finish(request, core_answer, now);
  const auto at = waiting_.find(request.value);
  if (at == waiting_.end()) return;
  const Waiting& waiting = at->second;
  const bool may_be_large =
      waiting.reads_state || (read->record && (read->record->value.size() > limits::kSmallValueBytes ||
                                               api::may_be_collection(*read->record)));
  if (!may_be_large || read->failure) return finish(request, core_answer, now);
  if (for_reads_.is_spent())
    return postponed_.add(gateway_.application_of(waiting.user),
                          {request, *read, waiting.reads_state, now.mono});
  const TurnBudget::Piece piece(for_reads_);
  finish(request, core_answer, now);
}

void Dispatcher::serve_postponed(Now now) {
  for_reads_.renew();
  // One in each turn at least, so that a flood of reads can't hide itself.
  for (bool is_first = true; !gathered_.empty() && (is_first || !for_reads_.is_spent()); is_first = false) {
    const auto [id, all] = std::move(gathered_.front());
    gathered_.pop_front();
    std::optional<Waiting> waiting = take_waiting(id);
    if (!waiting) continue;
    const TurnBudget::Piece piece(for_reads_);
    api::Step step =
        std::get<std::function<api::Step(const activity::Gathered&, Now)>>(waiting->then)(*all, now);
    take_step(RequestId{next_request_++}, std::move(*waiting), std::move(step), now);
  }
  while (!for_reads_.is_spent()) {
    std::optional<PostponedReads::Read> read = postponed_.take(gateway_.store(), now);
    if (!read) return;
    const TurnBudget::Piece piece(for_reads_);
    finish(read->request, std::move(read->result), now);
  }
}

void Dispatcher::finish(RequestId request, const Answer& core_answer, Now now) {
  const auto taken = waiting_.extract(request.value);
  if (taken.empty()) return;
  Waiting* const waiting = &taken.mapped();
  gateway_.meter().add(limits::kRequestWork);
  const auto* read = std::get_if<ReadResult>(&core_answer);
  if (read != nullptr) waiting->counted.delays.replication += read->delays.replication;
  if (waiting->replay) {
    replay_bytes_ -= waiting->replay->body().size();
    if (read == nullptr || read->failure) return answer(*waiting, api::cannot_vouch(), now);
    const std::unique_ptr<api::Call> call = std::move(waiting->replay);
    call->origin = origin_of(*waiting);
    waiting->only_reads = false;
    return run(std::move(*waiting), std::move(*call), now);
  }
  if (read != nullptr && read->failure) return answer(*waiting, read_problem(*read->failure), now);
  if (read != nullptr && waiting->reader) {
    const auto& [caller, ns] = *waiting->reader;
    if (const std::optional<api::Problem> lost =
            api::namespace_problem(gateway_, caller, Action::kRead, ns)) {
      const StateView& store = gateway_.store();
      // One entry may take the right and end the session, and then the client must log in again.
      const bool has_ended = !store.principal(caller.user, caller.is_program()) ||
                             (!caller.is_program() && !store.accounts().session_view(caller.session));
      return answer(*waiting,
                    has_ended ? api::unauthorized("the session or token has expired or been revoked") : *lost,
                    now);
    }
  }
  const std::string& ns = waiting->reader ? waiting->reader->second : waiting->written;
  if (read != nullptr && waiting->reads_state && gateway_.store().kv().is_held(ns) &&
      !MUTANT(kReadDuringLongWrite)) {
    api::Read again{after_long_write(*read, ns),
                    std::get<std::function<api::Step(const ReadResult&, Now)>>(std::move(waiting->then))};
    return perform(RequestId{next_request_++}, std::move(*waiting), std::move(again), now);
  }
  const Work work_before = gateway_.meter().done();
  api::Step step = std::visit(
      [&](const auto& result) {
        using Result = std::decay_t<decltype(result)>;
        return std::get<std::function<api::Step(const Result&, Now)>>(waiting->then)(result, now);
      },
      core_answer);
  waiting->counted.work += gateway_.meter().done() - work_before;
  if (const auto* write = std::get_if<WriteResult>(&core_answer)) {
    waiting->counted.work += write->work.value;
    waiting->counted.delays.disk += write->delays.disk;
    waiting->counted.delays.replication += write->delays.replication;
    activity_.writes().count(*write, now.mono - waiting->write_began, now.mono);
    for (const redis::UnitResult& unit : write->units) {
      if (unit.is_over_quota) activity_.writes().count_out_of_memory(waiting->written, now.mono);
    }
  }
  if (read != nullptr) {
    if (const auto* problem = std::get_if<api::Problem>(&step))
      step = api::problem_response(*problem, origin_of(*waiting));
    if (auto* response = std::get_if<http::Response>(&step)) note_staleness(*read, *response);
  }
  take_step(RequestId{next_request_++}, std::move(*waiting), std::move(step), now);
}

template <typename T>
void Dispatcher::resume(uint64_t id, T&& result, Now now) {
  std::optional<Waiting> waiting = take_waiting(id);
  if (!waiting) return;
  api::Step step = std::get<std::function<api::Step(T&&, Now)>>(waiting->then)(std::forward<T>(result), now);
  take_step(RequestId{next_request_++}, std::move(*waiting), std::move(step), now);
}

void Dispatcher::password_done(auth::PasswordDone&& done, Now now) {
  const uint64_t id = done.id;
  resume(id, std::move(done), now);
}

void Dispatcher::snapshot_answered(SnapshotAnswer&& answered, Now now) {
  gateway_.meter().add(limits::kSocketWork + work_of_bytes(answered.bytes.size()));
  if (subjects_.job().snapshot_answered(answered, now)) return;
  const uint64_t ticket = answered.ticket;
  resume(ticket, std::move(answered), now);
}

void Dispatcher::history_answered(const history::Answer& answered, Now now) {
  resume(answered.query.ticket, answered, now);
}

void Dispatcher::fetched(const WebAnswer& answered, Now now) { resume(answered.ticket, answered, now); }

void Dispatcher::pursue_job(Now now) {
  api::Job& job = subjects_.job();
  while (true) {
    // Each answer may lead to the next query, and a refused query to an answer.
    if (std::optional<std::pair<RequestId, http::Response>> done = job.take_answer()) {
      if (const std::optional<Waiting> waiting = take_waiting(done->first.value))
        answer(*waiting, std::move(done->second), now);
    }
    if (const std::optional<std::string> notice = job.take_notice())
      ports_.log({NoticeKind::kOperator, *notice});
    const RequestId id{next_request_};
    if (std::optional<SnapshotQuery> query = job.next_query(id.value, now)) {
      ++next_request_;
      if (!listener_.query_snapshots(std::move(*query))) job.refused_query(now);
    } else if (std::optional<ClientWrite> write = job.next_write(id, now)) {
      ++next_request_;
      const Duration patience = write->deadline - now.mono;
      gateway_.submit({this, id}, std::move(*write), now, patience);
    } else {
      return;
    }
  }
}

}  // namespace patronus
