// Trials of what nodes report and do when some of the links between them are broken or slow.
#include <algorithm>
#include <bit>

#include "core/node/links/limits.h"
#include "io/services/cluster/status/node_status.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class ToleranceTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void the_reported_tolerance_is_the_real_one();
  void a_leader_with_slow_links_hands_over();

  Profile linked_profile(uint32_t nodes) const;
  bool are_linked(HostId a, HostId b) const {
    return a == b || (network_.reaches(a, b) && network_.reaches(b, a));
  }
  bool keeps_a_leader(HostId leader, std::vector<HostId> left) const;
  size_t real_tolerance(HostId leader) const;
  // Null if no node leads and hears a majority.
  Host* serving() const;
  void slow_down_links_of(HostId node);
};

}  // namespace

std::vector<Trials::Trial> ToleranceTrials::all() {
  return {{"the reported tolerance is the real one", true,
           [this] {
             try_apart(linked_profile(tape_.chance(600) ? 5 : 3), {},
                       &ToleranceTrials::the_reported_tolerance_is_the_real_one);
           }},
          {"a leader with slow links hands over", true, [this] {
             try_apart(linked_profile(3), {}, &ToleranceTrials::a_leader_with_slow_links_hands_over);
           }}};
}

std::unique_ptr<Trials> tolerance_trials(Examination& shared) {
  return std::make_unique<ToleranceTrials>(shared);
}

Profile ToleranceTrials::linked_profile(uint32_t nodes) const {
  Profile profile = calm_profile(nodes);
  profile.archive = {};
  profile.heartbeat_interval = 1s;
  profile.election_timeout = 5s;
  return profile;
}

Host* ToleranceTrials::serving() const {
  const auto found = std::ranges::find_if(nodes_, [](const Host* node) {
    return node->is_up() && node->node().raft().is_leader() &&
           status_of(node->node(), node->clock()).writes == WriteService::kServed;
  });
  return found == nodes_.end() ? nullptr : *found;
}

// Tries every order of the logs' lengths. A node votes only for itself and for those that come after it.
bool ToleranceTrials::keeps_a_leader(HostId leader, std::vector<HostId> left) const {
  const auto has_majority_before = [&](HostId candidate, auto end) {
    const auto votes =
        std::count_if(left.begin(), end, [&](HostId voter) { return are_linked(voter, candidate); });
    return 2 * static_cast<size_t>(votes) > nodes_.size();
  };
  if (std::ranges::count(left, leader) > 0 && has_majority_before(leader, left.end())) return true;
  std::ranges::sort(left);
  for (bool has_order = true; has_order; has_order = std::ranges::next_permutation(left).found) {
    bool has_winner = false;
    for (auto first = left.begin(); first != left.end(); ++first)
      has_winner = has_winner || has_majority_before(*first, first + 1);
    if (!has_winner) return false;
  }
  return true;
}

size_t ToleranceTrials::real_tolerance(HostId leader) const {
  size_t fatal = nodes_.size();
  for (unsigned lost = 1; lost < 1U << nodes_.size(); ++lost) {
    std::vector<HostId> left;
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if ((lost >> i & 1U) == 0) left.push_back(nodes_[i]->id());
    }
    if (!keeps_a_leader(leader, left)) fatal = std::min(fatal, static_cast<size_t>(std::popcount(lost)));
  }
  return fatal - 1;
}

void ToleranceTrials::the_reported_tolerance_is_the_real_one() {
  become_program();
  for (uint32_t cuts = 1 + tape_.choose(static_cast<uint32_t>(nodes_.size()) - 2); cuts > 0; --cuts) {
    const HostId from = any();
    const HostId to = others(from)[tape_.choose(static_cast<uint32_t>(nodes_.size()) - 1)];
    network_.cut(from, to);
    if (tape_.chance(500)) network_.cut(to, from);
  }
  pass(4 * profile_.election_timeout);
  Host* const first = serving();
  pass(3 * limits::kLinkSilenceMin);
  if (first == nullptr || serving() != first) throw GiveUp{};
  const size_t real = real_tolerance(first->id());
  for (const Host* node : nodes_) {
    const size_t reported = status_of(node->node(), node->clock()).failure_tolerance;
    // A follower may lack what only the leader hears.
    expect_that(node == first ? reported == real : reported <= real,
                node->name() + " reports a tolerance of " + std::to_string(reported) + ", but it is " +
                    std::to_string(real));
  }
  expect_written(ask(put(first->id(), "link", "before")), "a write with broken links");
  std::vector<Host*> left = nodes_;
  for (size_t i = 0; i < real; ++i) {
    Host* lost = i == 0 && tape_.chance(800) ? first : left[tape_.choose(static_cast<uint32_t>(left.size()))];
    lost->crash(true);
    std::erase(left, lost);
  }
  pass(2 * profile_.election_timeout);
  world().wait_until("no leader after the failures that were reported as tolerable",
                     20 * profile_.election_timeout, [&] { return serving() != nullptr; });
  network_.heal_all();
  for (Host* node : nodes_) {
    if (!node->is_up()) node->start();
  }
  world().wait_until_ready();
}

void ToleranceTrials::slow_down_links_of(HostId node) {
  network_.speed_up_all();
  for (const HostId other : others(node)) network_.slow_down(node, other, 400ms);
}

void ToleranceTrials::a_leader_with_slow_links_hands_over() {
  become_program();
  pass(3 * limits::kLinkProbeInterval);
  const Host* first = leader();
  slow_down_links_of(first->id());
  world().wait_until("a leader with slow links doesn't hand over", 2min,
                     [&] { return serving() != nullptr && serving() != first; });
  const Host* second = serving();
  const HttpAnswer found = insist(get(second->id(), "/api/v1/cluster/findings"), 200, "the findings");
  expect_that(found.body.contains(R"("code":"slow_network","node":")" + first->name() + '"'),
              "no finding names the node with the slow links: " + found.body);
  slow_down_links_of(second->id());
  pass(70s);
  expect_that(serving() == second, "leadership has moved twice within ten minutes");
  network_.speed_up_all();
}

}  // namespace patronus::sim
