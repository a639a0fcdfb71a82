#include "sim/checkers/calm_checker.h"

#include <algorithm>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr size_t kWaitsMin = 7;

// A log that outgrows its limit loses entries that the archive lacks. Each such gap needs a base, and so an
// early checkpoint. The archive resumes one entry back, so an entry can count towards two gaps.
uint64_t archive_gaps_max(const Profile& profile, uint64_t log_bytes, uint64_t entries) {
  if (!profile.archive.is_on) return 0;
  return std::min(entries, 2 * log_bytes / std::max<uint64_t>(profile.log_retention.bytes_max, 1));
}

}  // namespace

CalmChecker::Counts CalmChecker::count(Instant now) const {
  Counts counts;
  counts.when = now;
  counts.elections = checkers_.elections();
  counts.messages = network_.messages();
  counts.committed = checkers_.committed();
  for (const auto& host : hosts_) {
    counts.boots.push_back(host->boots());
    const Member* member = checkers_.members().configuration().find(host->name());
    counts.voters.push_back(member != nullptr && member->state == MemberState::kVoter &&
                            member->incarnation == host->disk().incarnation());
    counts.checkpoints.push_back(host->checkpoints());
    counts.log_bytes.push_back(host->log_bytes());
  }
  return counts;
}

void CalmChecker::begin(Instant now) { before_ = count(now); }

void CalmChecker::end(Instant now) const {
  const Counts counts = count(now);
  if (counts.elections != before_.elections)
    throw Violation("calm", "a leader is elected although nothing is wrong with the one before");
  // A machine that has just joined restarts with the state that it was given.
  for (size_t i = 0; i < hosts_.size(); ++i) {
    if (before_.voters[i] && counts.boots[i] != before_.boots[i])
      throw Violation("calm", hosts_[i]->name() + " restarts although nothing is wrong");
  }
  checkpoints_are_due(counts);
  messages_are_needed(counts);
  answers_are_prompt();
}

void CalmChecker::checkpoints_are_due(const Counts& now) const {
  // There a few changed rows are enough for a checkpoint.
  if (profile_.has_low(Ceiling::kBacklogBytes)) return;
  const CheckpointPace& pace = profile_.checkpoint_pace;
  for (size_t i = 0; i < hosts_.size(); ++i) {
    const uint64_t written = now.checkpoints[i] - before_.checkpoints[i];
    const uint64_t bytes = now.log_bytes[i] - before_.log_bytes[i];
    const uint64_t due = bytes / pace.bytes +
                         static_cast<uint64_t>((now.when - before_.when) / pace.interval) +
                         archive_gaps_max(profile_, bytes, now.committed - before_.committed) + 2;
    if (written > due)
      throw Violation("calm", hosts_[i]->name() + " writes " + std::to_string(written) +
                                  " checkpoints, where " + std::to_string(due) + " would be enough");
  }
}

void CalmChecker::messages_are_needed(const Counts& now) const {
  const uint64_t messages = now.messages - before_.messages;
  const uint64_t beats = static_cast<uint64_t>((now.when - before_.when) / profile_.heartbeat_interval) + 1;
  const uint64_t members = std::max<uint64_t>(checkers_.members().configuration().members.size(), 1) - 1;
  const uint64_t entries = now.committed - before_.committed;
  // Twice what was seen at most: a heartbeat and its answer; and for each entry a few rounds for the write
  // itself and the reads that follow it.
  const uint64_t most = 4 * beats * members + (12 * members + 20) * entries + 1'000;
  if (messages > most)
    throw Violation("calm", std::to_string(messages) + " messages for " + std::to_string(entries) +
                                " entries and " + std::to_string(beats) + " heartbeats");
}

void CalmChecker::answers_are_prompt() const {
  std::vector<Duration> waits = courier_.waits();
  if (waits.size() < kWaitsMin) return;
  const auto middle = waits.begin() + static_cast<std::ptrdiff_t>(waits.size() / 2);
  std::nth_element(waits.begin(), middle, waits.end());
  const Duration latency = (profile_.latency_min + profile_.latency_max) / 2;
  const Duration sync = (profile_.sync_min + profile_.sync_max) / 2;
  // To the node, to the leader, to the followers and back, to the node, and to the client. A write may have
  // to wait for another one's sync on the leader and on the node, and then takes its own. The rest is a
  // margin.
  const Duration most = (6 * latency + 3 * sync + 1ms) * 2;
  if (*middle > most)
    throw Violation("calm", "half of the writes take more than " + std::to_string(*middle / 1us) +
                                " us, where " + std::to_string(most / 1us) + " are enough");
}

}  // namespace patronus::sim
