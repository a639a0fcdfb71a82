// The parts of Lane that handle the running unit: they answer its questions, and turn its calls into a log
// entry.
#include <algorithm>
#include <chrono>
#include <variant>

#include "core/base/hash.h"
#include "core/node/scripts/key_copies.h"
#include "core/node/scripts/lane.h"
#include "core/node/scripts/limits.h"
#include "core/state/redis/run.h"

namespace patronus::scripts {
namespace {

// Leaves room for the command's origin and caller.
constexpr size_t kUnitsBytesMax = limits::kEntryBytesMax - 4 * limits::kKiB;
constexpr std::string_view kScriptTooLong =
    "ERR this is too much at once, so nothing was done: a script can change about a million keys or elements";

}  // namespace

// Allows one more second per MiB of commands, since a transaction may have many thousands of scripts.
Duration Lane::time_limit() const {
  const Request& request = requests_.front();
  const size_t bytes = request.units[request.finished].commands.size();
  return scripts::time_limit(node_.store.registry(), application_) +
         std::chrono::seconds(bytes / limits::kMiB);
}

uint32_t Lane::time_taken(Now now) const {
  const Duration took = std::min(now.mono - began_, time_limit());
  // Report 0 below a millisecond: such a time is mostly the round trip to the process.
  if (in_ms(took) == 0) return 0;
  return static_cast<uint32_t>(took.count() / 1'000);
}

void Lane::begin_unit(Now now) {
  began_ = now.mono;
  seed_ = redis::seed_of(node_.raft.log().last_index(), requests_.front().finished);
  mark_ = tidy_ = keys_->mark();
  calls_.clear();
  replies_hash_ = scanned_keys_ = 0;
}

Answer Lane::restart_unit() {
  call_.reset();
  keys_->roll_back(mark_);
  tidy_ = mark_;
  calls_.clear();
  replies_hash_ = scanned_keys_ = 0;
  return {.reply = {}, .is_undone = true};
}

// A reader's script can't be a long write, since that would make writers wait.
Work Lane::work_max() const {
  return requests_.front().is_readers ? limits::kRedisWorkMax : limits::kLongWorkMax;
}

void Lane::run_call(redis::Words args) {
  reply_.clear();
  call_->execute(args);
  replies_hash_ = redis::with_reply(replies_hash_, reply_);
}

std::optional<Answer> Lane::answer(const Question& query, std::string& why) {
  const Request& request = requests_.front();
  std::optional<redis::Context> context = context_of(request.command);
  if (!context) {
    why = "NOAUTH Authentication required.";
    return std::nullopt;
  }
  context->database = request.units[request.finished].database;
  if (!call_) call_.emplace(*keys_, *context, reply_);
  call_->context.who = context->who;  // the previous principal was valid only until the next entry
  // This bounds the turn, whatever the process sends.
  call_->context.work_max = std::min(call_->work() + limits::kRedisWorkMax, work_max());
  const bool has_unread = !query.unread.empty() && call_->work() <= limits::kRedisWorkMax;
  redis::Unpacker calls(query.calls);
  Answer answer;
  try {
    size_t position = 0;
    for (redis::Words args = calls.next(); !args.empty(); args = calls.next()) {
      const size_t at = calls_.size();
      redis::pack_with_place(calls_, args, commons_.cursors,
                             redis_database(application_, call_->context.database), node_.store.kv(),
                             node_.store.change_log(), scanned_keys_);
      run_call(redis::Unpacker(std::string_view(calls_).substr(at)).next());
      if (call_->scanned) commons_.cursors.remember(*std::exchange(call_->scanned, std::nullopt));
      if (has_unread && !copy_unread_reply(query, position++, reply_, answer)) return restart_unit();
    }
  } catch (const redis::TooMuchWork&) {
    // The process couldn't estimate the work of the calls that it sent without running them. They may fit if
    // it sends them one at a time.
    if (has_unread) return restart_unit();
    why = call_->context.work_max == limits::kLongWorkMax ? kScriptTooLong : redis::too_much_work();
    return std::nullopt;
  }
  if (calls_.size() > limits::kRedisRequestBytesMax) {
    why = kTooLarge;
    return std::nullopt;
  }
  drop_replaced(*keys_, tidy_);
  answer.reply = std::move(reply_);
  answer.takes_unread = call_->work() <= limits::kRedisWorkMax;
  if (query.wanted != Wanted::kNothing && call_->permits(open_space_, Action::kRead))
    answer.keys = copy_wanted_keys(*keys_, open_space_, query);
  return answer;
}

redis::Unit Lane::unit_with(std::string calls, uint64_t replies_hash, std::string reply) const {
  redis::Unit unit = requests_.front().units[requests_.front().finished];
  unit.commands = Blob(std::move(calls));
  unit.waiter.reset();
  unit.ran = {now_, seed_, replies_hash, Blob(std::move(reply))};
  return unit;
}

redis::Unit Lane::failed_unit(std::string_view error) const {
  std::string reply;
  redis::ReplyWriter(reply, 2).error(error);
  return unit_with({}, 0, std::move(reply));
}

bool Lane::undo_unit() {
  if (!call_) return true;  // the unit has made no calls here
  const bool is_short = call_->work() <= limits::kRedisWorkMax;
  call_.reset();
  if (is_short) {
    keys_->roll_back(mark_);
    return true;
  }
  commons_.discarded.push_back(std::exchange(keys_, std::make_unique<redis::Overlay>(&node_.store.kv())));
  applied_.reset();
  return false;
}

redis::Ran Lane::complete(const redis::Unit& unit, const redis::Context& context) {
  // Watched keys are compared before the first call.
  if (!call_ || unit.commands.empty() || !unit.watched.empty()) {
    (void)undo_unit();
    return redis::run_unit(*keys_, context, unit);
  }
  redis::Ran ran;
  call_->context.who = context.who;
  call_->context.work_max = limits::kRedisWorkMax;
  try {
    redis::Unpacker calls(unit.commands.view().substr(executed_bytes_));
    for (redis::Words args = calls.next(); !args.empty(); args = calls.next()) run_call(args);
    ran.is_outdated = replies_hash_ != unit.ran->replies_hash;
  } catch (const redis::TooMuchWork&) {
    ran.is_too_much = true;
  }
  ran.work = call_->work();
  call_.reset();
  if (ran.is_outdated || ran.is_too_much) keys_->roll_back(mark_);
  return ran;
}

std::optional<Lane::Next> Lane::add_to_entry(const redis::Unit& unit, const redis::Context& context) {
  Request& request = requests_.front();
  bool is_predicted = true;
  request.entry_bytes += unit.bytes();
  if (request.entry_bytes <= kUnitsBytesMax) {
    const redis::Ran ran = complete(unit, context);
    if (ran.is_too_much && work_max() > limits::kRedisWorkMax) return std::nullopt;
    is_predicted = !ran.is_outdated;
    request.work += ran.work;
    if (is_predicted) {
      std::get<RedisOp>(request.command.op)
          .units.push_back(ran.is_too_much ? failed_unit(redis::too_much_work()) : unit);
    }
  }
  request.is_closed =
      !is_predicted || request.entry_bytes > kUnitsBytesMax || request.work >= limits::kRedisEntryWork;
  return is_predicted ? Next::kGoOn : Next::kForget;
}

Lane::Next Lane::finish(Now now, Done&& done, Effects& out) {
  Request& request = requests_.front();
  const bool is_short = !call_ || call_->work() <= limits::kRedisWorkMax;
  executed_bytes_ = calls_.size();
  std::optional<Next> next = Next::kGoOn;
  if (const std::optional<redis::Context> context = context_of(request.command);
      context && !request.is_closed) {
    redis::Unit unit = done.is_void ? unit_with({}, 0, std::move(done.reply))
                                    : unit_with(std::move(calls_.append(done.calls)), done.replies_hash,
                                                std::move(done.reply));
    const size_t bytes = std::max(unit.commands.size(), unit.ran->reply.size());
    const bool may_be_staged = !done.is_void;
    const bool is_too_large = may_be_staged
                                  ? bytes > limits::kRedisRequestBytesMax
                                  : bytes > limits::kRedisCommandBytesMax || unit.bytes() > kUnitsBytesMax;
    if (is_too_large) unit = failed_unit(kTooLarge);
    unit.ran->took_us = time_taken(now);
    const bool needs_pieces = may_be_staged && !is_too_large &&
                              (!is_short || due_ != Instant::never() || UnitPieces::are_needed(bytes) ||
                               unit.bytes() > kUnitsBytesMax);
    if (request.finished == 0 && (needs_pieces || now.mono - began_ >= limits::kSlowScriptTime))
      note_slow(now);
    next = needs_pieces ? std::nullopt : add_to_entry(unit, *context);
    (void)undo_unit();
    if (!next && request.is_readers && !is_aside_) return Next::kSetAside;
    if (!next) return cut_job(now, &unit, out);
  }
  (void)undo_unit();
  if (!is_short) return cut_job(now, nullptr, out);
  if (++request.finished == request.in_job) propose_first(now, out);
  if (is_running()) begin_unit(now);
  return *next;
}

Lane::Next Lane::cut_job(Now now, const redis::Unit* large, Effects& out) {
  Request& request = requests_.front();
  const bool is_last =
      request.finished + 1 == request.in_job && (requests_.size() == 1 || requests_[1].in_job == 0);
  // A staged unit needs an entry of its own. If earlier units of its request have run, it is left out, and
  // runs again when its node resends it.
  if (large != nullptr && std::get<RedisOp>(request.command.op).units.empty()) {
    const uint64_t id = hash64(application_, std::get<RedisOp>(request.command.op).request_hash ^ seed_) | 1U;
    request.in_job = 0;
    request.units.clear();
    staging_.emplace(Staging{std::move(request), StagedResult(application_, id, *large, now.mono)});
    requests_.pop_front();
  } else {
    propose_first(now, out);
  }
  for (Request& other : requests_) other.in_job = 0;
  return is_last ? Next::kForget : Next::kStop;
}

void Lane::abandon(Now now, std::string_view error, Effects& out) {
  Request& request = requests_.front();
  (void)undo_unit();
  redis::Unit unit = failed_unit(error);
  unit.ran->took_us = time_taken(now);
  if (!error.empty() && !request.is_closed && request.entry_bytes + unit.bytes() <= kUnitsBytesMax)
    std::get<RedisOp>(request.command.op).units.push_back(unit);
  if (!error.empty() || request.finished > 0) propose_first(now, out);
  for (Request& other : requests_) other.in_job = 0;
}

}  // namespace patronus::scripts
