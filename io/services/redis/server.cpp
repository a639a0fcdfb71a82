// Groups of commands: on their way to the core, and their replies.
#include "io/services/redis/server.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/mutant.h"
#include "core/node/requests/charge.h"
#include "core/state/redis/run.h"
#include "core/state/redis/stepped_writes.h"
#include "io/services/redis/consumers.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kBusy = "TRYAGAIN too many commands are in progress; the command was not executed";
constexpr std::string_view kUncertain =
    "UNCERTAIN the cluster did not confirm this write in time; it may or may not take effect";
constexpr std::string_view kLogFull =
    "OOM the log is full because a disk is out of space; the command was not executed";
constexpr std::string_view kOutdated =
    "TRYAGAIN the data read by the script kept changing; no changes were made";

// Why the core did nothing, or may have done nothing.
std::string_view failure_of(const WriteResult& result) {
  if (result.maybe_applied) return kUncertain;
  switch (result.outcome) {
    case Outcome::kOk:
      return {};
    case Outcome::kUnauthorized:
      return kNoAuthentication;
    case Outcome::kForbidden:
      return "NOPERM this API token no longer permits writes";
    case Outcome::kNoLeader:
      return kNoLeader;
    case Outcome::kFull:
      return kLogFull;
    case Outcome::kTooOld:
      return "ERR not every node supports this key or value yet; finish upgrading all nodes first";
    default:
      return kBusy;
  }
}

// No command of the same group can follow it, or come before.
bool stands_alone(const Task& task) {
  return task.blocks() || task.lists() || task.selects || task.unit.is_transaction || task.is_staged;
}

// True for a command that its node stages if it turns out to be much work, so that it runs in steps.
bool may_need_steps(const Task& task, protocol::Version version) {
  return task.kind == TaskKind::kWrite && !task.is_staged && can_step(task.info->name, version);
}

// The client's next commands are those of the group from this one on.
void put_back(Connection& one, std::vector<Task>& group, size_t first) {
  one.tasks.insert(one.tasks.begin(),
                   std::make_move_iterator(group.begin() + static_cast<std::ptrdiff_t>(first)),
                   std::make_move_iterator(group.end()));
}

}  // namespace

void Server::work(ConnId conn, Conn& one, Now now) {
  const auto may_begin = [&] {
    return !one.is_occupied() && !one.closes && !one.is_killed && one.place.output == 0 &&
           one.output.size() < limits::kRedisOutputEnough;
  };
  if (one.uncharged > 0) gateway_.charge(one.place.application, std::exchange(one.uncharged, 0), now);
  const TurnBudget::Piece piece(for_commands_);
  while (!one.is_held && (one.listing || one.searches_cursor() || one.has_gathered() || may_begin())) {
    if (channels_.has_messages() && channels_.is_behind_messages(one, is_draining_)) {
      one.is_held = true;
      channels_.resume_after_messages(one);
    } else if (for_commands_.is_spent() &&
               (one.listing || one.lookup || one.gathering || one.has_commands())) {
      one.is_held = true;
      held_.add(one.place.application, conn);
    } else if (one.listing) {
      const size_t reply_at = one.output.size();
      const Work work_before = gateway_.meter().done();
      const bool is_done = one.listing->keys.step(gateway_.store(), one.out());
      one.listing->work += gateway_.meter().done() - work_before;
      if (!is_done) continue;
      counter_.count(one, one.listing->task, reply_at, {one.listing->work, 0, 0});
      one.listing.reset();
    } else if (one.lookup) {
      continue_lookup(one);
    } else if (one.gathering) {
      finish_gathering(one, now);
    } else if (std::optional<Task> task = next_task(one, now)) {
      begin(conn, one, std::move(*task), now);
    } else {
      one.refusal = {};
      if (one.reader.fault().empty()) break;
      one.out().error(one.reader.fault());
      one.closes = true;
    }
  }
  if (!one.is_held) one.has_waited = false;
  recount(one);
}

void Server::begin(ConnId conn, Conn& one, Task&& task, Now now) {
  if (task.foreign_cursor) return begin_lookup(conn, one, std::move(task), now);
  if (task.kind == TaskKind::kLocal) return run(conn, one, std::move(task), false, now);
  if (one.refusal.empty()) return begin_group(conn, one, std::move(task), now);
  std::vector<Task> refused;
  refused.push_back(std::move(task));
  refuse_all(conn, one, refused, one.refusal);
}

void Server::serve_held(Now now) {
  for_commands_.renew();
  while (!held_.empty() && !for_commands_.is_spent()) {
    Conn* client = clients_.find(held_.take());
    if (client == nullptr) continue;
    client->is_held = false;
    clients_.touch(*client);
    work(client->place.conn, *client, now);
  }
}

void Server::begin_group(ConnId conn, Conn& one, Task&& first, Now now) {
  const TaskKind kind = first.kind;
  const size_t count_max = kind == TaskKind::kScript ? limits::kScriptsAtOnceMax : limits::kRedisUnitsMax;
  size_t bytes = first.bytes;
  one.group.reserve(one.last_group_size);
  one.group.push_back(std::move(first));
  while (one.group.size() < count_max && !stands_alone(one.group.front())) {
    std::optional<Task> more = next_task(one, now);
    if (!more) break;
    bytes += more->bytes;
    if (more->kind != kind || bytes > limits::kRedisCommandBytesMax || stands_alone(*more)) {
      one.tasks.push_front(std::move(*more));
      break;
    }
    one.group.push_back(std::move(*more));
  }
  one.last_group_size = one.group.size();
  if (kind == TaskKind::kRead) return begin_reads(conn, true, now);
  // Another node may have acknowledged changes of a watched key that this node hasn't applied yet.
  const bool must_catch_up = one.group.front().watch_set || is_idle_poll(gateway_, one, now);
  must_catch_up ? begin_reads(conn, false, now) : begin_writes(conn, one, now);
}

void Server::begin_reads(ConnId conn, bool may_be_stale, Now now) {
  // A node that is cut off can't know which tokens were revoked.
  const bool allows_stale = (options_.reads_are_stale && gateway_.vouches(now)) || MUTANT(kReadOwnState);
  Conn& one = clients_.at(conn);
  // The target's node may have sent the invalidation for a change that this one hasn't applied yet.
  const bool is_stale = may_be_stale && allows_stale && !one.session.tracking.mode.is_remote;
  const Consistency consistency = is_stale ? Consistency::kStale : Consistency::kLinearizable;
  one.is_busy = true;
  ++unanswered_;
  gateway_.submit_read({this, RequestId{conn}}, ClientRead{{}, ReachedQuery{}, consistency, {}, {}},
                       one.place.application, now);
}

void Server::begin_writes(ConnId conn, Conn& one, Now now) {
  // A node whose disk hangs holds back what it would send to the leader, for as long as that takes.
  if (!gateway_.vouches(now)) return refuse_all(conn, one, std::exchange(one.group, {}), kNoLeader);
  Task& first = one.group.front();
  if (!first.unit.waiter && takes_place(first)) first.unit.waiter = waits_.new_waiter(now);
  const Session& session = one.session;
  RedisOp commands{session.first_namespace, first.kind == TaskKind::kScript,
                   static_cast<uint8_t>(session.protocol)};
  commands.units.reserve(one.group.size());
  size_t bytes = 0;
  size_t words = 0;
  for (const Task& task : one.group) {
    words += task.word_count;
    bytes += task.bytes;
    commands.units.push_back(task.unit);
  }
  if (first.kind == TaskKind::kWrite) commands.allowance = allowance_for(words, bytes, one.short_entries);
  // Instead of the maximum, which would make a long turn.
  if (commands.allowance == 0 && may_need_steps(first, gateway_.store().version()))
    commands.allowance = limits::kRedisEntryWork;
  WriteOp op = std::move(commands);
  if (first.is_staged) {
    op = next_staged(one, std::get<RedisOp>(std::move(op)));
    const auto* piece = std::get_if<StagePieceOp>(&op);
    bytes = piece != nullptr ? piece->bytes.size() : bytes - first.unit.commands.size();
  }
  // The answer may come at once.
  one.is_busy = true;
  ++unanswered_;
  gateway_.submit_counted({this, RequestId{conn}}, write_by(session.caller, std::move(op)),
                          session.caller.user, bytes, now);
}

WriteOp Server::next_staged(Conn& one, RedisOp&& commands) {
  if (!one.pieces) {
    one.pieces = std::make_unique<UnitPieces>(commands.application, gateway_.random_word() | 1U,
                                              commands.units.front());
  }
  if (!one.pieces->is_done()) return one.pieces->next();
  std::exchange(one.pieces, nullptr)->name_in(commands);
  return std::move(commands);
}

void Server::answered(RequestId request, const Answer& answer, Now now) {
  counter_.set_time(now);
  const auto* read = std::get_if<ReadResult>(&answer);
  Connection* client = clients_.find(request.value);
  if (read == nullptr || read->failure || client == nullptr || !for_reads_.is_spent())
    return finish(request, answer, now);
  postponed_.add(client->place.application, {request, *read, true, now.mono});
}

void Server::finish(RequestId request, const Answer& answer, Now now) {
  const ConnId conn = request.value;
  --unanswered_;
  Connection* client = clients_.find(conn);
  if (client == nullptr) {
    // The client is gone; its writes were done all the same. What was popped for it returns.
    if (const auto orphan = orphans_.extract(conn)) holder_.end_wait(orphan.mapped(), false);
    return;
  }
  Conn& one = *client;
  one.is_busy = false;
  std::vector<Task> group = std::exchange(one.group, {});
  if (const auto* write = std::get_if<WriteResult>(&answer)) {
    one.delays = write->delays;
    // Staged and blocking commands take several entries, so their time says nothing about a write's.
    if (const Task& first = group.front(); !first.is_staged && !first.blocks())
      activity_.writes().count(*write, now.mono - first.began, now.mono);
    finish_writes(conn, one, std::move(group), *write, now);
  } else if (const auto* read = std::get_if<ReadResult>(&answer)) {
    one.delays = read->delays;
    finish_reads(conn, one, std::move(group), *read, now);
  }
  clients_.touch(one);
}

void Server::finish_writes(ConnId conn, Conn& one, std::vector<Task>&& group, const WriteResult& result,
                           Now now) {
  // A piece has no effect by itself.
  if (one.pieces && result.maybe_applied) return refuse_all(conn, one, group, kBusy);
  if (const std::string_view failure = failure_of(result); !failure.empty())
    return refuse_all(conn, one, group, failure);
  one.was_served = true;
  peaks_.sample(gateway_.store(), one.session.ns());
  Task& first = group.front();
  // A transaction may be too much work although it is short.
  const bool needs_steps = !result.units.empty() && result.units.front().is_too_much && !first.is_staged &&
                           first.kind == TaskKind::kWrite && first.unit.is_transaction;
  if (one.pieces || needs_steps) {
    first.is_staged = true;
    one.group = std::move(group);
    return begin_writes(conn, one, now);
  }
  // An entry ends before a unit that exceeds its allowance, and with one that exceeds the maximum.
  size_t done = result.units.size();
  const bool ends_with_too_much = done > 0 && result.units.back().is_too_much;
  if (ends_with_too_much || (done == 0 && one.short_entries == 2)) {
    Task& large = group[ends_with_too_much ? done - 1 : 0];
    if (may_need_steps(large, gateway_.store().version())) {
      large.is_staged = true;
      if (done <= 1) return put_back(one, group, 0);
      --done;
    }
  }
  const bool has_scripts = group.front().kind == TaskKind::kScript;
  one.short_entries =
      has_scripts || result.units.size() == group.size() ? 0 : std::min(one.short_entries + 1, 2);
  one.repeats_since = result.units.empty() ? std::min(one.repeats_since, now.mono) : Instant::never();
  if (result.units.empty()) {
    if (now.mono - one.repeats_since >= gateway_.request_timeout())
      return refuse_all(conn, one, group, has_scripts ? kOutdated : kBusy);
    one.group = std::move(group);
    return begin_writes(conn, one, now);
  }
  for (size_t i = 0; i < done; ++i)
    finish_unit(conn, one, std::move(group[i]), result.units[i],
                {result.units[i].work.value + limits::kRequestWork / result.units.size(), 0, 0}, now);
  put_back(one, group, done);
}

void Server::finish_unit(ConnId conn, Conn& one, Task&& task, const UnitResult& result, const Cost& cost,
                         Now now) {
  if (result.wait) return waits_.block(conn, one, std::move(task), result, now);
  if (result.lacks_holder) {
    holder_.lose(task.unit.waiter->holder);
    one.closes = true;
    return waits_.unblock(conn, one);
  }
  // An error, such as that of a full quota, may have left it in the queues.
  if (one.blocked && task.unit.waiter && result.reply.starts_with('-'))
    holder_.end_wait(*task.unit.waiter, false);
  if (result.is_over_quota) activity_.writes().count_out_of_memory(one.session.ns(), now.mono);
  if (result.is_held) one.undelivered.push_back(*task.unit.waiter);
  waits_.unblock(conn, one);
  const size_t reply_at = one.output.size();
  one.out().raw(result.reply);
  if (task.selects && result.reply.starts_with('*') && !result.reply.starts_with("*-"))
    one.session.database = *task.selects;
  counter_.count(one, task, reply_at, cost);
  if (one.session.tracking.is_on()) tracker_.note_reply(one, task, result.footprint, now);
}

void Server::finish_reads(ConnId conn, Conn& one, std::vector<Task>&& group, const ReadResult& read,
                          Now now) {
  if (read.failure)
    return refuse_all(conn, one, group, *read.failure == ReadFailure::kBusy ? kBusy : kNoLeader);
  if (group.front().kind == TaskKind::kLocal) return run(conn, one, std::move(group.front()), true, now);
  one.was_served = true;
  const std::string_view held = gateway_.store().kv().held_database_of(one.session.first_namespace);
  if (!held.empty() && !MUTANT(kReadDuringLongWrite)) {
    one.group = std::move(group);
    one.is_busy = true;
    ++unanswered_;
    return gateway_.submit({this, RequestId{conn}}, after_long_write(read, held), now);
  }
  // The token may have been revoked since the commands came. Each checks its own rights.
  if (!gateway_.confirm(one.session.caller, now)) return refuse_all(conn, one, group, kNoAuthentication);
  if (group.front().watch_set) {
    check_watched(group.front(), now);
    if (group.front().kind != TaskKind::kRead) {
      one.group = std::move(group);
      return begin_writes(conn, one, now);
    }
  }
  if (group.front().kind == TaskKind::kWrite) return finish_poll(conn, one, std::move(group), now);
  const StateView& store = gateway_.store();
  Context context = context_of(gateway_, one, now);
  context.now.lease_ms = read.lease_ms;
  if (one.session.replies == Replies::kOn) context.step_work = reply_step_work();
  Overlay keys(&store.kv());
  const TurnBudget::Piece piece(for_reads_);
  gateway_.meter().add(limits::kRequestWork);
  uint64_t work = 0;
  size_t done = 0;
  const auto has_done_enough = [&] {
    return done > 0 && (one.output.size() >= limits::kRedisOutputEnough || work >= limits::kRedisEntryWork);
  };
  for (; done < group.size() && !has_done_enough(); ++done) {
    Task& task = group[done];
    if (task.words.empty()) {
      ++context.seed;
      context.notes_reads = task.is_tracked;
      Ran ran = run_unit(keys, context, task.unit);
      work += ran.work;
      if (ran.rest) {
        auto* waiting = long_outputs_.waiting_reads(one.place.application);
        if (waiting == nullptr) {
          const Footprint footprint = std::move(ran.result.footprint);
          long_outputs_.begin_reply(one, std::move(group[done++]), std::move(ran));
          if (one.session.tracking.is_on())
            tracker_.note_reply(one, one.long_output->reply->task, footprint, now);
        } else if (done == 0) {
          one.group = std::move(group);
          one.is_busy = true;
          ++unanswered_;
          return waiting->push_back({RequestId{conn}, read, true, now.mono});
        }
        break;
      }
      if (ran.scanned) cursors_.remember(std::move(*ran.scanned));
      finish_unit(conn, one, std::move(task), ran.result,
                  {ran.work + (done == 0 ? limits::kRequestWork : 0), ran.hits, ran.misses}, now);
    } else if (const auto refusal = obstacle(gateway_, one.session, *task.info, one.session.database, now)) {
      run(conn, one, Task::failed(task.info, *refusal), true, now);
    } else if (task.is(Handling::kWatch)) {
      watch(one, task);
    } else {
      one.listing =
          std::make_unique<Listing>(Listing{{store, one.session.ns(), task.words[1]}, std::move(task)});
    }
  }
  put_back(one, group, done);
}

void Server::finish_poll(ConnId conn, Conn& one, std::vector<Task>&& group, Now now) {
  const TurnBudget::Piece piece(for_reads_);
  gateway_.meter().add(limits::kRequestWork);
  if (const auto ran = run_as_read(gateway_, one, group.front().unit, now)) {
    return finish_unit(conn, one, std::move(group.front()), ran->result,
                       {ran->work + limits::kRequestWork, ran->hits, ran->misses}, now);
  }
  one.group = std::move(group);
  begin_writes(conn, one, now);
}

void Server::try_again(ConnId conn, bool overtakes, Now now) {
  Conn& one = clients_.at(conn);
  Task& task = one.group.emplace_back(one.blocked->task);
  if (task.unit.waiter) task.unit.waiter->overtakes = overtakes;
  task.kind == TaskKind::kWrite ? begin_writes(conn, one, now) : begin_reads(conn, true, now);
  clients_.touch(one);
}

void Server::refuse_all(ConnId conn, Conn& one, const std::vector<Task>& group, std::string_view error) {
  if (error == kNoLeader || error == kBusy || error == kOutdated) one.refusal = error;
  one.repeats_since = Instant::never();
  one.short_entries = 0;
  one.pieces.reset();
  waits_.unblock(conn, one);
  // With these a worker announces itself. Other writes would count twice if the client repeated them.
  const bool is_start = !one.was_served && std::ranges::all_of(group, [](const Task& task) {
    const std::string_view name = task.info != nullptr ? task.info->name : "";
    return name == "sadd" || name == "set" || name == "hset" || name == "expire";
  });
  for (const Task& task : group) {
    if (task.unit.waiter) holder_.end_wait(*task.unit.waiter, false);
    // Workers take any error for final, but connect again for as long as a Redis is down.
    const bool passes = error == kNoLeader || error == kBusy || error == kUncertain || error == kLogFull;
    one.closes = one.closes || (passes && may_wait(task)) || (error == kUncertain && is_start);
    if (one.closes) continue;
    const size_t reply_at = one.output.size();
    one.out().error(error == kNoLeader ? one.no_leader() : error);
    counter_.count(one, task, reply_at);
  }
}

}  // namespace patronus::redis
