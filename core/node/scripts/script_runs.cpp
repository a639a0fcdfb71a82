#include "core/node/scripts/script_runs.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <variant>

#include "core/node/scripts/limits.h"

namespace patronus {
namespace {

constexpr Duration kJobTime = std::chrono::milliseconds(250);
constexpr Work kExchangeWork = 400;  // for a message from a process, and its answer
constexpr size_t kSweptChanges = 4'096;
constexpr Duration kSweepInterval = std::chrono::milliseconds(1);
constexpr Duration kShrinkInterval = std::chrono::seconds(1);  // until their memory is measured again
constexpr std::string_view kProcessEnded = "ERR the process that ran the script has ended; nothing was done";

std::string readers_of(const std::string& application) { return "the readers of " + application; }

}  // namespace

void ScriptRuns::follow_term(Effects& out) {
  const Term term = raft_.is_leader() ? raft_.term() : Term{};
  if (std::exchange(term_, term) == term) return;
  lanes_.clear();
  for (Process& process : processes_) {
    if (process.number != 0) out.emplace_back(EndScripts{process.number});
    process = {};
  }
}

std::optional<Outcome> ScriptRuns::take(const Blob& command, Charge charge, Effects& out) {
  const std::optional<RedisOp> head = decode_redis_head(command.view());
  if (!head) return std::nullopt;
  follow_term(out);
  const auto found = lanes_.find(head->application);
  // This is a retransmission of a write that is already queued.
  if (found != lanes_.end() && found->second.has(command)) return Outcome::kOk;
  if (!head->has_scripts && (found == lanes_.end() || !found->second.holds_writes())) return std::nullopt;
  if (raft_.is_transferring()) return Outcome::kNoLeader;
  scripts::Lane& lane =
      lanes_.try_emplace(head->application, node_, commons_, head->application).first->second;
  if (lane.bytes() + command.size() > limits::kPendingWriteBytesMax) return Outcome::kBusy;
  head->has_scripts ? lane.add(command, charge) : lane.hold(command, charge);
  if (head->has_scripts && lanes_.size() > 1) {
    if (const auto aside = lanes_.find(readers_of(head->application)); aside != lanes_.end())
      lane.pass_readers_to(aside->second);
  }
  return Outcome::kOk;
}

ScriptRuns::Process* ScriptRuns::process_numbered(uint64_t number) {
  const auto found = std::ranges::find(processes_, number, &Process::number);
  return number == 0 || found == processes_.end() ? nullptr : &*found;
}

// Prefers the application's own process, then an empty slot, then the process that has been idle longest.
// Returns null if too many jobs are running.
ScriptRuns::Process* ScriptRuns::free_process_for(std::string_view application) {
  const auto busy = std::ranges::count_if(processes_, &Process::is_busy);
  if (std::cmp_greater_equal(busy, node_.memory.script_jobs_max())) return nullptr;
  return &*std::ranges::min_element(processes_, {}, [&](const Process& slot) {
    return std::tuple(slot.is_busy(), slot.application != application, slot.number != 0, slot.job_ends);
  });
}

void ScriptRuns::begin_job(Now now, const std::string& application, scripts::Lane& lane, Effects& out) {
  Process* process = free_process_for(application);
  if (!lane.prepare(now, out) || process == nullptr) return;
  // Never reuse another application's process: its memory has that application's values.
  if (process->number != 0 && process->application != application) end_process(now, *process, {}, out);
  if (process->number == 0) process->number = ++last_number_;
  process->application = last_begun_ = application;
  process->job_ends = now.mono + kJobTime;
  process->timeout_at = now.mono + limits::kReaderScriptPatience;
  scripts::Job job = lane.begin_job(now);
  process->deadline = now.mono + lane.time_limit();
  job.forgets = std::exchange(process->forgets, false) || job.forgets;
  out.emplace_back(TellScripts{process->number, serialized(scripts::ToProcess{std::move(job)})});
}

void ScriptRuns::end_process(Now now, Process& process, std::string_view error, Effects& out) {
  if (process.is_busy()) lanes_.at(process.application).abandon(now, error, out);
  out.emplace_back(EndScripts{process.number});
  process = {};
}

Instant ScriptRuns::yield_deadline(const Process& process) const {
  return process.is_busy() && lanes_.at(process.application).delays_writers() ? process.timeout_at
                                                                              : Instant::never();
}

void ScriptRuns::set_readers_aside(Now now, Process& process, Effects& out) {
  const std::string application = process.application;
  end_process(now, process, {}, out);
  scripts::Lane& aside =
      lanes_.try_emplace(readers_of(application), node_, commons_, application, true).first->second;
  lanes_.at(application).pass_readers_to(aside);
}

void ScriptRuns::on_said(Now now, const ScriptSaid& said, Effects& out) {
  follow_term(out);
  Process* process = process_numbered(said.process);
  if (process == nullptr) return;
  store_.meter().add(kExchangeWork + work_of_bytes(said.message.size()));
  std::optional<scripts::FromProcess> message = deserialized<scripts::FromProcess>(said.message);
  if (!message || !process->is_busy()) return end_process(now, *process, kProcessEnded, out);
  scripts::Lane& lane = lanes_.at(process->application);
  if (auto* done = std::get_if<scripts::Done>(&message->body)) {
    const scripts::Lane::Next next = lane.finish(now, std::move(*done), out);
    if (next == scripts::Lane::Next::kSetAside) return set_readers_aside(now, *process, out);
    if (next == scripts::Lane::Next::kForget) process->forgets = true;
    process->deadline = lane.is_running() ? now.mono + lane.time_limit() : Instant::never();
    if (next == scripts::Lane::Next::kStop || (lane.is_running() && now.mono >= process->job_ends))
      end_process(now, *process, {}, out);
    return;
  }
  std::string why;
  std::optional<scripts::Answer> answer = lane.answer(std::get<scripts::Question>(message->body), why);
  if (!answer) return end_process(now, *process, why, out);
  out.emplace_back(TellScripts{process->number, serialized(scripts::ToProcess{std::move(*answer)})});
}

void ScriptRuns::on_ended(Now now, const ScriptsEnded& ended, Effects& out) {
  follow_term(out);
  Process* process = process_numbered(ended.process);
  if (process == nullptr) return;
  out.emplace_back(Notice{NoticeKind::kScripts, "lost a script process: " + ended.why});
  end_process(now, *process, kProcessEnded, out);
}

void ScriptRuns::on_applied(const Applied& applied) {
  for (auto& [name, lane] : lanes_) {
    if (applied.origin) lane.on_result(*applied.origin, applied.result);
    if (applied.finished) lane.on_result(applied.finished->origin, applied.finished->result);
  }
}

void ScriptRuns::sweep(Now now) {
  if (commons_.discarded.empty() || now.mono < next_sweep_) return;
  next_sweep_ = now.mono + kSweepInterval;
  redis::Overlay& keys = *commons_.discarded.front();
  const size_t count = std::min(keys.changes(), kSweptChanges);
  store_.meter().add(count * limits::kRedisFindWork);
  keys.roll_back({keys.changes() - count, keys.news().size() - std::min(keys.news().size(), kSweptChanges)});
  if (keys.changes() == 0 && keys.news().empty()) commons_.discarded.pop_front();
}

// Stops idle processes when scripts use too much memory. They hold only caches.
void ScriptRuns::shrink(Now now, Effects& out) {
  if (!node_.memory.has_large_scripts()) return;
  for (Process& process : processes_) {
    if (process.number == 0 || process.is_busy()) continue;
    end_process(now, process, {}, out);
    next_shrink_ = now.mono + kShrinkInterval;
  }
}

void ScriptRuns::step(Now now, Effects& out) {
  follow_term(out);
  sweep(now);
  if (node_.memory.of(MemoryPool::kScripts) > 0 && now.mono >= next_shrink_) shrink(now, out);
  if (lanes_.empty()) return;
  for (Process& process : processes_) {
    if (now.mono >= yield_deadline(process)) set_readers_aside(now, process, out);
    if (now.mono < process.deadline) continue;
    const std::string limit = std::to_string(in_ms(lanes_.at(process.application).time_limit())) + " ms";
    out.emplace_back(
        Notice{NoticeKind::kScripts, "terminated a script from " + process.application + " after " + limit});
    end_process(now, process, "ERR the script was ended after " + limit + "; nothing was done", out);
  }
  auto lane = lanes_.upper_bound(last_begun_);
  for (size_t left = lanes_.size(); left > 0; --left, ++lane) {
    if (lane == lanes_.end()) lane = lanes_.begin();
    begin_job(now, lane->first, lane->second, out);
  }
  std::erase_if(lanes_, [](const auto& pair) { return pair.second.is_idle(); });
}

std::vector<ClientWrite> ScriptRuns::take_pieces(Now now) {
  std::vector<ClientWrite> pieces;
  for (auto& [name, lane] : lanes_) lane.take_pieces(now, pieces);
  return pieces;
}

scripts::Delayed ScriptRuns::take_delayed(Now now) {
  scripts::Delayed delayed;
  if (lanes_.empty()) {
    next_report_ = Instant::never();
  } else if (next_report_ == Instant::never()) {
    next_report_ = now.mono + limits::kDelayReportInterval;
  } else if (now.mono >= next_report_) {
    next_report_ = now.mono + limits::kDelayReportInterval;
    for (const auto& [name, lane] : lanes_) lane.list_delayed(delayed);
  }
  return delayed;
}

Instant ScriptRuns::deadline() const {
  Instant next = commons_.discarded.empty() ? Instant::never() : next_sweep_;
  if (lanes_.empty()) return next;
  next = std::min(next, next_report_);
  for (const auto& [name, lane] : lanes_) next = std::min(next, lane.deadline());
  for (const Process& process : processes_)
    next = std::min({next, process.deadline, yield_deadline(process)});
  return next;
}

}  // namespace patronus
