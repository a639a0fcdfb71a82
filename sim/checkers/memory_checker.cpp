#include "sim/checkers/memory_checker.h"

#include <tuple>
#include <utility>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "sim/workload/generator.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// How long a node keeps a request after its client has given up.
constexpr Duration kRequestLife = 4s;
// The shortest time after which any client retries.
constexpr Duration kShortestPause = 20ms;
// The node's own requests: to touch or expire sessions, admit members, drop restores.
constexpr size_t kOwnRequestsMax = 64;
// Entries written between two checkpoints without any client: disk epochs, used sessions, verdicts.
constexpr size_t kEntriesMeanwhile = 50;
constexpr size_t kBytesMeanwhile = 32 * limits::kKiB;
// The segment that is written, the next one, and those that are about to be removed.
constexpr size_t kSegmentsBesides = 4;
constexpr int kExcessStepsMax = 10;

}  // namespace

// Counts all that send requests: clients, the final write through each node, users with two tabs, clients of
// locks, the operator, the restorer and the generator.
size_t MemoryChecker::askers() const {
  return profile_.clients + profile_.nodes + profile_.extras + 2 * profile_.users + profile_.lockers + 2 +
         kGeneratorClients;
}

// It counts the pools itself. One large entry may exceed a limit, and so may a long write.
void MemoryChecker::check_budget(const Host& host) {
  const Node& node = host.node();
  const Log& log = node.raft().log();
  const Index checkpointed = node.checkpoint_applied();
  const Index applied = node.store().applied();
  Excess& excess = excess_[host.id()];
  if (excess.checkpointed != checkpointed || excess.applied > applied) excess = {checkpointed, applied};
  const size_t cached = log.memory_of(log.base_index(), checkpointed);
  // A checkpoint of many entries needs many steps, each of which moves as many as a step may.
  const bool is_moving = log.base_index().value >= std::exchange(excess.base, log.base_index()).value +
                                                       limits::kEntriesCompactedPerStepMax;
  excess.of_cache = cached > node.memory().cached_log_max() && !is_moving ? excess.of_cache + 1 : 0;
  if (excess.of_cache > kExcessStepsMax)
    throw Violation("memory",
                    host.name() + " keeps " + std::to_string(cached) + " bytes of log that its disk has");
  if (std::exchange(excess.applied, applied) == applied || !profile_.has_low(Ceiling::kBacklogBytes)) return;
  const RowBacklog rows = node.store().memory().checkpoint;
  const size_t backlog = rows.changed + rows.copying + log.memory_of(checkpointed, applied);
  const bool is_excess = backlog > 2 * node.memory().backlog_max() && node.store().long_writes().empty();
  excess.of_backlog = is_excess ? excess.of_backlog + 1 : 0;
  if (excess.of_backlog > kExcessStepsMax)
    throw Violation("memory", host.name() + " applies entries although " + std::to_string(backlog) +
                                  " bytes wait for a checkpoint");
}

void MemoryChecker::after_step(const Host& host) {
  check_budget(host);
  const Driver::Kept kept = host.kept();
  const size_t most = askers() * static_cast<size_t>(kRequestLife / kShortestPause);
  for (const auto& [count, bound, what] :
       {std::tuple{kept.requests, most + kOwnRequestsMax, "requests in the core"},
        {kept.http_requests, most, "HTTP requests"}}) {
    if (count > bound)
      throw Violation("memory", host.name() + " keeps " + std::to_string(count) + " " + what +
                                    ", more than anybody can have asked");
  }
}

std::string MemoryChecker::kept_without_need(const Host& host) const {
  const Driver::Kept kept = host.kept();
  const size_t pieces = host.node().store().staging().pieces().size();
  const Log& log = host.node().raft().log();
  const LogRetention& retention = profile_.log_retention;
  // Nodes that measure lines write some verdicts each second.
  const auto verdicts =
      profile_.probes ? 4 * static_cast<size_t>(profile_.checkpoint_pace.interval / std::chrono::seconds(1))
                      : size_t{0};
  const size_t entries = log.last_index().value - log.stored_base().value;
  // What is only on disk is removed in stretches, and an archive keeps the one with its last entry.
  const bool is_one_stretch =
      profile_.archive.is_on && entries > 0 && log.first_compacted() == log.last_index();
  const bool is_too_long =
      !is_one_stretch &&
      (entries > retention.tail_entries + kEntriesMeanwhile + verdicts ||
       log.stored_bytes() > retention.tail_bytes + profile_.checkpoint_pace.bytes + kBytesMeanwhile);
  // If disk epochs follow each other within milliseconds, they fill segments by themselves, behind the
  // retained entries. At production's pace, they fill one in three weeks.
  // What a node didn't get to remove, because it was struck while it started with a fetched state, stays
  // until the log is compacted again (seed 6712).
  const size_t segments_max = profile_.rollbacks ? SIZE_MAX
                                                 : retention.tail_bytes / profile_.segment_bytes +
                                                       kSegmentsBesides + host.struck_installs();
  for (const auto& [count, what] :
       {std::pair{kept.requests, "requests in the core"},
        {kept.http_requests, "HTTP requests"},
        {kept.http_bytes, "bytes of HTTP requests and answers"},
        {kept.effects, "effects that wait for the log"},
        {pieces, "staged pieces"},
        {is_too_long ? entries : 0, "entries of a log that everybody has"},
        {log.stored().loaded_bytes(), "bytes of entries that were read back"},
        {host.disk().segments() > segments_max ? host.disk().segments() : 0, "segments of the log"}}) {
    if (count > 0) return std::to_string(count) + " " + what;
  }
  return {};
}

}  // namespace patronus::sim
