#include "core/node/scripts/lane.h"

#include <algorithm>
#include <variant>

#include "core/base/hash.h"
#include "core/base/number_text.h"
#include "core/state/redis/run.h"

namespace patronus::scripts {
namespace {

// Leaves room for the command's origin and caller.
constexpr size_t kUnitsBytesMax = limits::kEntryBytesMax - 4 * limits::kKiB;
constexpr std::string_view kScriptTooLarge =
    "ERR a script's calls and its reply have at most 1.5 MiB together; nothing was done";

RedisOp& op_of(Command& command) { return std::get<RedisOp>(command.op); }

}  // namespace

void Lane::add(const Blob& command, Charge charge) {
  Request request{decode_command(command.view()).value(), {}, command.size(), charge};
  RedisOp& op = op_of(request.command);
  request.units.swap(op.units);
  op.has_scripts = false;
  op.request_hash = hash64(command.view());
  if (const auto context = context_of(request.command); context && context->who && !request.units.empty()) {
    const std::string ns = redis_database(application_, request.units.front().database);
    request.is_readers = !node_.store.registry().permits(*context->who, Action::kWrite, ns);
  }
  queue(std::move(request));
}

void Lane::queue(Request&& request) {
  if (!origins_.emplace(request.command.origin.incarnation, request.command.origin.sequence).second) return;
  bytes_ += request.bytes;
  requests_.push_back(std::move(request));
}

void Lane::forget(const Request& request) {
  origins_.erase({request.command.origin.incarnation, request.command.origin.sequence});
  bytes_ -= request.bytes;
}

void Lane::hold(const Blob& command, Charge charge) {
  held_.emplace_back(command, charge);
  bytes_ += command.size();
}

bool Lane::delays_writers() const {
  return is_running() && requests_.front().is_readers &&
         (!held_.empty() || !std::ranges::all_of(requests_, &Request::is_readers));
}

void Lane::pass_readers_to(Lane& other) {
  const auto stays = [](const Request& one) { return !one.is_readers || one.in_job > 0; };
  const auto first = std::stable_partition(requests_.begin(), requests_.end(), stays);
  for (auto request = first; request != requests_.end(); ++request) {
    forget(*request);
    if (other.bytes_ < limits::kPendingWriteBytesMax) other.queue(std::move(*request));
  }
  requests_.erase(first, requests_.end());
}

std::optional<redis::Context> Lane::context_of(const Command& command) const {
  redis::Context context{application_, std::nullopt, std::get<RedisOp>(command.op).protocol,
                         now_,         seed_,        true};
  context.version = node_.store.version();
  if (!command.authority) return context;
  context.who = node_.store.principal(command.authority->user, command.authority->session.empty());
  return context.who ? std::optional(context) : std::nullopt;
}

// The overlay begins again whenever entries were applied, so a wrong guess about one, such as that it fits
// the quota, doesn't last.
void Lane::catch_up() {
  if (applied_ != node_.store.applied()) {
    applied_ = seen_ = node_.store.applied();
    keys_.roll_back({});
    is_behind_ = false;
  }
  const Log& log = node_.raft.log();
  for (uint64_t all_work = 0; seen_ < log.last_index() && !is_behind_;) {
    const Entry& entry = log.at(seen_ = seen_.next());
    const std::optional<RedisOp> head =
        entry.kind == EntryKind::kCommand ? decode_redis_head(entry.payload.view()) : std::nullopt;
    std::optional<Command> command =
        head && head->application == application_ ? decode_command(entry.payload.view()) : std::nullopt;
    std::optional<redis::Context> context = command ? context_of(*command) : std::nullopt;
    if (!context) continue;
    context->now = {std::max<int64_t>(entry.stamp.lease_ms, 1), entry.stamp.wall_ms};
    redis::EntryUnits units(op_of(*command), *context, entry.index);
    while (units.run_next(keys_)) {
    }
    all_work += units.work();
    is_behind_ = all_work > limits::kRedisEntryWork;
  }
}

void Lane::propose_held(Now now, Effects& out) {
  for (const auto& [command, charge] : std::exchange(held_, {})) {
    bytes_ -= command.size();
    (void)node_.intake.propose(now, command, charge, out);
  }
}

bool Lane::prepare(Now now, Effects& out) {
  if (is_running() || (is_behind_ && applied_ == node_.store.applied())) return false;
  // Writes and jobs alternate. If the log refuses a write, its node sends it again or gives up.
  if (!waits_for_intake_) {
    propose_held(now, out);
    awaited_ = node_.intake.last_number();
  }
  // An entry without units lets apply() judge the caller, and makes its node try again.
  while (!requests_.empty() && (requests_.front().units.empty() || !context_of(requests_.front().command)))
    propose_first(now, out);
  waits_for_intake_ =
      !requests_.empty() && node_.intake.has_waiting(requests_.front().charge.application, awaited_);
  if (requests_.empty()) propose_held(now, out);
  if (requests_.empty() || waits_for_intake_) return false;
  catch_up();
  return !is_behind_;
}

void Lane::add_known_keys(const redis::Unit& unit, Job& job, std::set<std::string_view>& named) {
  redis::Unpacker commands(unit.commands.view());
  for (redis::Words words = commands.next(); !words.empty(); words = commands.next()) {
    const int64_t count = words.size() > 3 ? exact_number(words[2]).value_or(0) : 0;
    if (count <= 0 || count > std::ssize(words) - 3) continue;
    for (const std::string_view key : words.subspan(3, static_cast<size_t>(count))) {
      if (named.size() == limits::kRedisUnitsMax || key_fault(key) || !named.insert(key).second) continue;
      const redis::Value value = keys_.find(job.open_space, key);
      const KeyView one = value ? value.item.view() : KeyView{};
      if (one.lease || one.value.size() + value.elements.rows.bytes() > limits::kScriptValueBytesMax)
        continue;
      job.keys.push_back({std::string(key), one.expires_lease_ms, value ? redis::dump_value(value) : ""});
    }
  }
}

Job Lane::begin_job(Now now) {
  now_ = node_.raft.cluster_stamp(now);
  now_.lease_ms = std::max<int64_t>(now_.lease_ms, 1);
  keys_.set_horizon(now_.lease_ms);
  const Command& first = requests_.front().command;
  const uint8_t database = requests_.front().units.front().database;
  Job job{first.authority ? first.authority->user : "", application_, now_};
  job.version = node_.store.version();
  const std::optional<Principal> who = context_of(first).value().who;
  if (std::string ns = redis_database(application_, database);
      !namespace_fault(ns) && (!who || node_.store.registry().permits(*who, Action::kWrite, ns)))
    job.open_space = std::move(ns);
  std::set<std::string_view> named;
  size_t bytes = 0;
  for (Request& request : requests_) {
    const size_t count = std::min(request.units.size(), limits::kScriptsAtOnceMax);
    bytes += request.bytes;
    const bool fits =
        job.units.size() + count <= limits::kScriptsAtOnceMax && bytes <= limits::kEntryBytesMax;
    if (count == 0 || request.command.authority != first.authority || (!fits && !job.units.empty())) break;
    request.in_job = count;
    for (const redis::Unit& unit : std::span(request.units).first(count)) {
      job.units.push_back(
          {op_of(request.command).protocol, unit.database, unit.is_transaction, unit.commands});
      if (unit.database == database && !job.open_space.empty()) add_known_keys(unit, job, named);
    }
  }
  begin_unit(now);
  return job;
}

uint32_t Lane::time_taken(Now now) const {
  const Duration took = std::min(now.mono - began_, limits::kScriptTimeMax);
  // A shorter time is mostly that of passing messages to the process and back.
  if (in_ms(took) == 0 || node_.store.version() < protocol::kActivity) return 0;
  return static_cast<uint32_t>(took.count() / 1'000);
}

void Lane::begin_unit(Now now) {
  began_ = now.mono;
  seed_ = redis::seed_of(node_.raft.log().last_index(), requests_.front().finished);
  mark_ = keys_.mark();
  calls_.clear();
  looks_ = 0;
  call_.reset();
}

std::optional<Answer> Lane::answer(const Question& question, std::string& why) {
  const Request& request = requests_.front();
  std::optional<redis::Context> context = context_of(request.command);
  if (!context) {
    why = "NOAUTH Authentication required.";
    return std::nullopt;
  }
  context->database = request.units[request.finished].database;
  if (!call_) call_.emplace(keys_, *context, reply_);
  call_->context.who = context->who;  // the last one was valid until the next entry
  redis::Unpacker calls(question.calls);
  try {
    for (redis::Words words = calls.next(); !words.empty(); words = calls.next()) {
      const size_t at = calls_.size();
      redis::pack_with_place(calls_, words, cursors_, redis_database(application_, call_->context.database),
                             node_.store.kv(), node_.store.change_log(), looks_);
      reply_.clear();
      call_->execute(redis::Unpacker(std::string_view(calls_).substr(at)).next());
      if (call_->scanned) cursors_.remember(*std::exchange(call_->scanned, std::nullopt));
    }
  } catch (const redis::TooMuchWork&) {
    why = redis::too_much_work();
    return std::nullopt;
  }
  if (calls_.size() <= limits::kRedisCommandBytesMax) return Answer{std::move(reply_)};
  why = kScriptTooLarge;
  return std::nullopt;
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

bool Lane::finish(Now now, Done&& done, Effects& out) {
  Request& request = requests_.front();
  keys_.roll_back(mark_);
  bool is_predicted = true;
  if (const std::optional<redis::Context> context = context_of(request.command);
      context && !request.is_closed) {
    redis::Unit unit = done.is_void
                           ? unit_with({}, 0, std::move(done.reply))
                           : unit_with(calls_ + done.calls, done.replies_hash, std::move(done.reply));
    if (std::max(unit.commands.size(), unit.ran->reply.size()) > limits::kRedisCommandBytesMax ||
        unit.bytes() > kUnitsBytesMax)
      unit = failed_unit(kScriptTooLarge);
    unit.ran->took_us = time_taken(now);
    request.entry_bytes += unit.bytes();
    if (request.entry_bytes <= kUnitsBytesMax) {
      const redis::Ran ran = redis::run_unit(keys_, *context, unit);
      is_predicted = !ran.is_outdated;
      request.work += ran.work;
      if (is_predicted)
        op_of(request.command).units.push_back(ran.is_too_much ? failed_unit(redis::too_much_work()) : unit);
    }
    request.is_closed =
        !is_predicted || request.entry_bytes > kUnitsBytesMax || request.work >= limits::kRedisEntryWork;
  }
  if (++request.finished == request.in_job) propose_first(now, out);
  if (is_running()) begin_unit(now);
  return is_predicted;
}

void Lane::abandon(Now now, std::string_view error, Effects& out) {
  Request& request = requests_.front();
  keys_.roll_back(mark_);
  redis::Unit unit = failed_unit(error);
  unit.ran->took_us = time_taken(now);
  if (!error.empty() && !request.is_closed && request.entry_bytes + unit.bytes() <= kUnitsBytesMax)
    op_of(request.command).units.push_back(unit);
  if (!error.empty() || request.finished > 0) propose_first(now, out);
  for (Request& other : requests_) other.in_job = 0;
}

void Lane::propose_first(Now now, Effects& out) {
  const Request& request = requests_.front();
  const Charge charge{request.charge.application,
                      std::min(request.charge.work + request.work, limits::kRedisWorkMax)};
  const Proposed proposed = node_.intake.propose(now, Blob(encode_command(request.command)), charge, out);
  if (proposed != Proposed::kAccepted) applied_.reset();
  if (request.in_job > 0) seen_ = node_.raft.log().last_index();
  forget(request);
  requests_.pop_front();
}

}  // namespace patronus::scripts
