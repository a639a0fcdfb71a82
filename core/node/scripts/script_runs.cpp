#include "core/node/scripts/script_runs.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <variant>

namespace patronus {
namespace {

constexpr Duration kJobTime = std::chrono::milliseconds(250);
constexpr Work kExchangeWork = 400;  // for a message from a process, and its answer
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
  if (!head->has_scripts && (found == lanes_.end() || !found->second.holds_writes())) return std::nullopt;
  if (raft_.is_transferring()) return Outcome::kNoLeader;
  scripts::Lane& lane =
      lanes_.try_emplace(head->application, node_, cursors_, head->application).first->second;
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

// The application's own, or else an empty place, or that of the process that has been idle longest.
ScriptRuns::Process* ScriptRuns::free_process_for(std::string_view application) {
  if (std::ranges::count_if(processes_, &Process::is_busy) >= limits::kScriptJobsMax) return nullptr;
  return &*std::ranges::min_element(processes_, {}, [&](const Process& one) {
    return std::tuple(one.is_busy(), one.application != application, one.number != 0, one.job_ends);
  });
}

void ScriptRuns::begin_job(Now now, const std::string& application, scripts::Lane& lane, Effects& out) {
  Process* process = free_process_for(application);
  if (!lane.prepare(now, out) || process == nullptr) return;
  // Its memory has values of the other application.
  if (process->number != 0 && process->application != application) end_process(now, *process, {}, out);
  if (process->number == 0) process->number = ++last_number_;
  process->application = last_begun_ = application;
  process->deadline = now.mono + limits::kScriptTimeMax;
  process->job_ends = now.mono + kJobTime;
  process->patience_ends = now.mono + limits::kReaderScriptPatience;
  scripts::Job job = lane.begin_job(now);
  job.forgets = std::exchange(process->forgets, false);
  out.emplace_back(TellScripts{process->number, serialized(scripts::ToProcess{std::move(job)})});
}

void ScriptRuns::end_process(Now now, Process& process, std::string_view error, Effects& out) {
  if (process.is_busy()) lanes_.at(process.application).abandon(now, error, out);
  out.emplace_back(EndScripts{process.number});
  process = {};
}

Instant ScriptRuns::end_of_patience(const Process& process) const {
  return process.is_busy() && lanes_.at(process.application).delays_writers() ? process.patience_ends
                                                                              : Instant::never();
}

void ScriptRuns::set_readers_aside(Now now, Process& process, Effects& out) {
  const std::string application = process.application;
  end_process(now, process, {}, out);
  scripts::Lane& aside =
      lanes_.try_emplace(readers_of(application), node_, cursors_, application).first->second;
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
    if (!lane.finish(now, std::move(*done), out)) process->forgets = true;
    process->deadline = lane.is_running() ? now.mono + limits::kScriptTimeMax : Instant::never();
    if (lane.is_running() && now.mono >= process->job_ends) end_process(now, *process, {}, out);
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
  out.emplace_back(Notice{NoticeKind::kScripts, "a process for scripts has ended: " + ended.why});
  end_process(now, *process, kProcessEnded, out);
}

void ScriptRuns::step(Now now, Effects& out) {
  follow_term(out);
  if (lanes_.empty()) return;
  for (Process& process : processes_) {
    if (now.mono >= end_of_patience(process)) set_readers_aside(now, process, out);
    if (now.mono < process.deadline) continue;
    const std::string limit = std::to_string(in_ms(limits::kScriptTimeMax)) + " ms";
    out.emplace_back(
        Notice{NoticeKind::kScripts, "a script of " + process.application + " is ended after " + limit});
    end_process(now, process, "ERR the script was ended after " + limit + "; nothing was done", out);
  }
  auto lane = lanes_.upper_bound(last_begun_);
  for (size_t left = lanes_.size(); left > 0; --left, ++lane) {
    if (lane == lanes_.end()) lane = lanes_.begin();
    begin_job(now, lane->first, lane->second, out);
  }
  std::erase_if(lanes_, [](const auto& one) { return one.second.is_idle(); });
}

Instant ScriptRuns::deadline() const {
  Instant next = Instant::never();
  if (lanes_.empty()) return next;
  for (const Process& process : processes_)
    next = std::min({next, process.deadline, end_of_patience(process)});
  return next;
}

}  // namespace patronus
