// Runs Lua scripts on the leader. A write with scripts isn't appended as it is. Its scripts run in a process
// that can be killed, and the entry records their effects under the write's origin. So the write takes effect
// once, even if the next leader receives it again. lane.h defines lanes, jobs, units and readers.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/context.h"
#include "core/node/scripts/lane.h"

namespace patronus {

class ScriptRuns : public Duty {
 public:
  explicit ScriptRuns(NodeContext& node) : Duty(node) {}

  // Call this for each valid command before appending it. nullopt: the caller appends it. kOk: it is queued
  // here, and is dropped if leadership ends first. Any other outcome is a refusal.
  [[nodiscard]] std::optional<Outcome> take(const Blob& command, Charge charge, Effects& out);
  void on_said(Now now, const ScriptSaid& said, Effects& out);
  void on_ended(Now now, const ScriptsEnded& ended, Effects& out);
  void on_applied(const Applied& applied);

  // The pieces of large results that this node should submit now.
  [[nodiscard]] std::vector<ClientWrite> take_pieces(Now now);
  // Returns the writes that wait for scripts, at most once per limits::kDelayReportInterval; otherwise
  // nothing.
  [[nodiscard]] scripts::Delayed take_delayed(Now now);

  void step(Now now, Effects& out);
  // Node calls each duty by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  [[nodiscard]] Instant deadline() const;

 private:
  struct Process {
    uint64_t number = 0;                  // 0: this slot has no process
    std::string application;              // whose scripts it runs
    Instant deadline = Instant::never();  // of its current unit; never: it has no job
    // After this time, the job ends with its current unit, so that other writes get their turn.
    Instant job_ends;
    Instant timeout_at;  // when a reader's job must yield to waiting writers
    bool forgets = false;

    [[nodiscard]] bool is_busy() const { return deadline != Instant::never(); }
  };

  // Drops all lanes and processes if this node's term as leader has ended.
  void follow_term(Effects& out);
  // Null if there is none.
  [[nodiscard]] Process* process_numbered(uint64_t number);
  [[nodiscard]] Process* free_process_for(std::string_view application);
  // When the process must yield to writers; never, unless a reader's job blocks them.
  [[nodiscard]] Instant yield_deadline(const Process& process) const;
  void set_readers_aside(Now now, Process& process, Effects& out);
  void begin_job(Now now, const std::string& application, scripts::Lane& lane, Effects& out);
  // Frees some of the discarded overlays.
  void sweep(Now now);
  void shrink(Now now, Effects& out);
  // Stops the process. The unit that it is running, if any, gets `error` (see Lane::abandon()).
  void end_process(Now now, Process& process, std::string_view error, Effects& out);

  scripts::LaneCommons commons_;
  Instant next_sweep_;
  Instant next_shrink_;
  // By application. If an application's readers run slow scripts, it gets a second lane for them, which
  // blocks no writes.
  std::map<std::string, scripts::Lane, std::less<>> lanes_;
  std::string last_begun_;  // for round-robin when applications outnumber processes
  std::array<Process, limits::kScriptProcessesMax> processes_;
  uint64_t last_number_ = 0;
  Term term_;
  Instant next_report_ = Instant::never();  // of delayed writes
};

}  // namespace patronus
