#include "sim/checkers/states.h"

#include <algorithm>
#include <string_view>
#include <variant>

namespace patronus::sim {

namespace {

enum RoleColumn : size_t { kFollower, kLearner, kPreCandidate, kCandidate, kLeader };
constexpr std::array<std::string_view, 5> kRaftRoleNames = {"follower", "learner", "pre-candidate",
                                                            "candidate", "leader"};

enum ConfigurationRow : size_t { kNone, kSettled, kWithLearners, kJoint, kNotYetIn, kRemoved };
constexpr std::array<std::string_view, 6> kConfigurationNames = {
    "none", "settled", "with learners", "joint", "this node not in yet", "this node removed"};

enum ActivityRow : size_t {
  kNothing,
  kTransfersLeadership,
  kReceivesState,
  kGivesState,
  kCatchesUp,
  kRestoreStaged,
  kDrains,
  kDiskFull,
  kSeveralReadRounds,
  kSeveralIndexRequests
};
constexpr std::array<std::string_view, 10> kActivityNames = {"nothing",
                                                             "transfers leadership",
                                                             "receives a state",
                                                             "gives a state",
                                                             "catches up",
                                                             "restore staged",
                                                             "drains",
                                                             "disk full",
                                                             "several read rounds",
                                                             "several read requests"};

// A node that has applied this many entries less than are committed catches up. Fewer are often on their way.
constexpr uint64_t kCatchUpEntriesMin = 20;

size_t role_of(const Raft& raft, bool is_learner) {
  if (raft.is_leader()) return kLeader;
  if (const auto* candidate = std::get_if<Candidate>(&raft.role()))
    return candidate->pre_vote ? kPreCandidate : kCandidate;
  return is_learner ? kLearner : kFollower;
}

// True if this node leads and another member needs entries that are compacted.
bool gives_state(const Raft& raft) {
  const auto* leader = std::get_if<Leader>(&raft.role());
  return leader != nullptr && std::any_of(leader->peers.begin(), leader->peers.end(), [](const auto& peer) {
           return peer.second.progress.state() == ProgressState::kSnapshot;
         });
}

uint32_t activities_of(const Host& host) {
  const Node& node = host.node();
  const Raft& raft = node.raft();
  const auto& restoration = node.store().staging().last();
  const uint64_t committed = std::max(raft.leader_commit(), raft.commit()).value;
  const auto* leader = std::get_if<Leader>(&raft.role());
  const auto bit = [](bool is_so, ActivityRow activity) { return is_so ? 1U << activity : 0U; };
  const uint32_t activities =
      bit(raft.is_transferring(), kTransfersLeadership) | bit(node.receives_state(), kReceivesState) |
      bit(gives_state(raft), kGivesState) |
      bit(committed >= node.store().applied().value + kCatchUpEntriesMin, kCatchesUp) |
      bit(restoration && restoration->stage == RestoreStage::kStaging, kRestoreStaged) |
      bit(node.is_draining(), kDrains) | bit(host.has_full_disk(), kDiskFull) |
      bit(leader != nullptr && leader->reads.under_way() > 1, kSeveralReadRounds) |
      bit(node.requests().index_requests() > 1, kSeveralIndexRequests);
  return activities == 0 ? 1U << kNothing : activities;
}

std::string padded(std::string_view text, size_t width) {
  return std::string(text) + std::string(width - std::min(width, text.size()), ' ');
}

std::string right_aligned(std::string_view text, size_t width) {
  return std::string(width - std::min(width, text.size()), ' ') + std::string(text);
}

}  // namespace

// Looks at the members only when the latest configuration is another entry than before. An index alone
// doesn't show that, since a new leader may have replaced the entry. A compacted one has no term and can't be
// replaced.
void StateCounts::note_configuration(const Raft& raft, Seen& seen) {
  const Index index = raft.log().configuration_index();
  const Term term = raft.log().term_at(index).value_or(seen.term);
  if (index == seen.index && term == seen.term) return;
  seen.index = index;
  seen.term = term;
  seen.is_learner = false;
  seen.configuration = kNone;
  const Configuration& configuration = raft.log().configuration();
  if (configuration.empty()) return;
  const Member* self = configuration.find(raft.self());
  if (self == nullptr || self->incarnation != raft.incarnation()) {
    const bool was_in = static_cast<bool>(raft.log().latest_membership(raft.self(), raft.incarnation()));
    seen.configuration = was_in ? kRemoved : kNotYetIn;
    return;
  }
  seen.is_learner = self->state == MemberState::kLearner;
  const bool has_learners =
      std::any_of(configuration.members.begin(), configuration.members.end(),
                  [](const Member& member) { return member.state == MemberState::kLearner; });
  seen.configuration = configuration.is_joint() ? kJoint : has_learners ? kWithLearners : kSettled;
}

void StateCounts::after_step(const Host& host) {
  if (host.id() >= seen_.size()) seen_.resize(host.id() + 1);
  Seen& seen = seen_[host.id()];
  // A new process enters its first state, whatever the last one did.
  if (seen.boots != host.boots()) {
    seen = Seen{};
    seen.boots = host.boots();
  }
  const size_t configuration_before = seen.configuration;
  note_configuration(host.node().raft(), seen);
  const size_t role = role_of(host.node().raft(), seen.is_learner);
  const uint32_t activities = activities_of(host);
  const bool is_same = role == seen.role && seen.configuration == configuration_before;
  const uint32_t entered = is_same ? activities & ~seen.activities : activities;
  seen.role = role;
  seen.activities = activities;
  if (entered == 0) return;
  for (size_t activity = 0; activity < kActivities; ++activity)
    counts_[seen.configuration][activity][role] += entered >> activity & 1U;
}

void StateCounts::add(const StateCounts& other) {
  for (size_t configuration = 0; configuration < kConfigurations; ++configuration) {
    for (size_t activity = 0; activity < kActivities; ++activity) {
      for (size_t role = 0; role < kRoles; ++role)
        counts_[configuration][activity][role] += other.counts_[configuration][activity][role];
    }
  }
}

std::string StateCounts::table() const {
  constexpr size_t kNameWidth = 22;
  constexpr size_t kCountWidth = 15;
  std::string text = padded("configuration", kNameWidth) + padded("under way", kNameWidth);
  for (const std::string_view name : kRaftRoleNames) text += right_aligned(name, kCountWidth);
  text += "\n";
  for (size_t configuration = 0; configuration < kConfigurations; ++configuration) {
    for (size_t activity = 0; activity < kActivities; ++activity) {
      text += padded(kConfigurationNames[configuration], kNameWidth);
      text += padded(kActivityNames[activity], kNameWidth);
      for (const uint64_t count : counts_[configuration][activity])
        text += right_aligned(count == 0 ? "-" : std::to_string(count), kCountWidth);
      text += "\n";
    }
  }
  return text;
}

}  // namespace patronus::sim
