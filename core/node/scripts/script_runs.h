// The leader's duty of running Lua scripts. A write that has scripts isn't appended: its scripts run in a
// process that can be killed, and the entry has what they did, under the origin of the write. So it takes
// effect once, even if the next leader gets the write again.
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

  // For each valid command that this leader would append. nullopt: append it. kOk: it is done later, or never
  // if the leadership ends before.
  [[nodiscard]] std::optional<Outcome> take(const Blob& command, Charge charge, Effects& out);
  void on_said(Now now, const ScriptSaid& said, Effects& out);
  void on_ended(Now now, const ScriptsEnded& ended, Effects& out);
  void on_applied(const Applied& applied);

  // The pieces of large results that this node should submit now.
  [[nodiscard]] std::vector<ClientWrite> take_pieces(Now now);
  // The writes that wait for scripts, once in limits::kDelayReportInterval.
  [[nodiscard]] scripts::Delayed take_delayed(Now now);

  void step(Now now, Effects& out);
  // Node calls each duty by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  [[nodiscard]] Instant deadline() const;

 private:
  struct Process {
    uint64_t number = 0;                  // 0: there is none
    std::string application;              // whose scripts it runs
    Instant deadline = Instant::never();  // of its current unit; never: it has no job
    Instant job_ends;                     // after the current unit, so that the other writes get their turn
    Instant timeout_at;                   // of writers, if the job is one of a reader
    bool forgets = false;

    [[nodiscard]] bool is_busy() const { return deadline != Instant::never(); }
  };

  // Drops everything if this node no longer leads the term that it was for.
  void follow_term(Effects& out);
  // Null if there is none.
  [[nodiscard]] Process* process_numbered(uint64_t number);
  [[nodiscard]] Process* free_process_for(std::string_view application);
  // When the process must make way for writers.
  [[nodiscard]] Instant end_of_patience(const Process& process) const;
  void set_readers_aside(Now now, Process& process, Effects& out);
  void begin_job(Now now, const std::string& application, scripts::Lane& lane, Effects& out);
  // Frees a part of the litter.
  void sweep(Now now);
  void shrink(Now now, Effects& out);
  // `error` is for the unit that it runs, if any.
  void end_process(Now now, Process& process, std::string_view error, Effects& out);

  scripts::LaneCommons commons_;
  Instant next_sweep_;
  Instant next_shrink_;
  // By application. One whose readers have slow scripts has a second lane for those, which holds no writes.
  std::map<std::string, scripts::Lane, std::less<>> lanes_;
  std::string last_begun_;  // applications take turns if there are more than processes
  std::array<Process, limits::kScriptProcessesMax> processes_;
  uint64_t last_number_ = 0;
  Term term_;
  Instant next_report_ = Instant::never();  // of delayed writes
};

}  // namespace patronus
