// Trials about disks that are lost or rolled back, and about bootstrapping clusters. They run in small
// worlds.
#include <algorithm>
#include <map>
#include <utility>

#include "core/node/member_reports.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// Until nodes that have just started have links to each other. Dials to those that were down must time out.
constexpr Duration kLinkPatience = 2 * limits::kDialTimeout + 2 * limits::kRedialDelayMax + 2s;

class LossTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void a_new_disk_soon_counts();
  void one_of_two_loses_its_disk();
  void an_old_copy_is_found_out();
  void a_cluster_is_founded_by_all();
  void deleted_files_are_noticed();

  void write_some();
  void expect_written_everywhere();
  bool all_vote() const {
    return std::all_of(nodes_.begin(), nodes_.end(), [](Host* one) { return has_vote(*one); });
  }
  void expect_place(const Host& one, const Host& first);
  void expect_waiting(const std::vector<Host*>& empty, const std::string& reason);

  std::map<std::string, std::string> written_;
};

}  // namespace

std::vector<Trials::Trial> LossTrials::all() {
  return {
      {"a new disk soon counts", true,
       [this] {
         // The log has everything, so that no node needs a snapshot.
         Profile profile = patient_nodes();
         profile.checkpoint_pace = {};
         profile.log_retention = {};
         profile.ceilings = {};
         try_apart(profile, Special{}, &LossTrials::a_new_disk_soon_counts);
       }},
      {"one of two loses its disk", true,
       [this] { try_apart(calm_profile(2), Special{}, &LossTrials::one_of_two_loses_its_disk); }},
      {"an old copy is found out", true,
       [this] {
         Profile profile = some_nodes();
         profile.epoch_interval = tape_.between(50ms, 1s);
         try_apart(profile, Special{}, &LossTrials::an_old_copy_is_found_out);
       }},
      {"a cluster is founded by all", true,
       [this] { try_apart(some_nodes(), Special{}, &LossTrials::a_cluster_is_founded_by_all); }},
      {"deleted files are noticed", true,
       [this] { try_apart(calm_profile(3), Special{}, &LossTrials::deleted_files_are_noticed); }},
  };
}

std::unique_ptr<Trials> loss_trials(Examination& shared) { return std::make_unique<LossTrials>(shared); }

void LossTrials::write_some() {
  for (int i = 0; i < 3; ++i) {
    const std::string number = std::to_string(++users_);
    (void)insist(put(any(), "lasting" + number, "value " + number), 201, "a write");
    written_["lasting" + number] = "value " + number;
  }
}

void LossTrials::expect_written_everywhere() {
  wait_until_ready();
  expect_one_state();
  for (const auto& [key, value] : written_) {
    const HostId node = any();
    if (const HttpAnswer kept = insist(get(node, "/api/v1/state/exam/" + key), 200, "what was written");
        kept.body != value)
      fail(host(node).name() + " has " + kept.body + " where " + value + " was written");
  }
}

// From when the leader counts the new disk as a member until it votes, and after that.
void LossTrials::expect_place(const Host& one, const Host& first) {
  const auto state = [&]() -> std::optional<MemberState> {
    const Member* member = first.node().raft().log().configuration().find(one.name());
    if (member == nullptr || member->incarnation != one.disk().incarnation()) return std::nullopt;
    return member->state;
  };
  if (!within(30s, [&] { return state().has_value(); })) fail(one.name() + " comes with a new disk in vain");
  // What the leader knew of the former disk is forgotten after two election timeouts.
  const Duration most = 3 * profile_.election_timeout / 2;
  if (!within(most, [&] { return state() == MemberState::kVoter; }))
    fail(one.name() + " has a new disk, and has no vote " + said(most) + " after it was taken in");
}

void LossTrials::a_new_disk_soon_counts() {
  mend();
  const Host& first = *leader();
  const Term term = first.node().raft().term();
  Host& one = host(one_of(others(first.id())));
  for (int round = 0; round < 2; ++round) {
    write_some();
    one.crash(tape_.chance(500));
    one.wipe_disk();
    one.start();
    expect_place(one, first);
    pass(3 * profile_.election_timeout);
    if (serving() != &first || first.node().raft().term() != term)
      fail(first.name() + " does not lead any more after " + one.name() + " came with a new disk");
    if (!member_health(first.node().raft(), first.clock())[one.name()].healthy)
      fail(first.name() + " does not hear " + one.name() + ", which came with a new disk");
  }
  expect_written_everywhere();
}

// While one of two is merely down, the other can't continue, since both might. If the disk of one is lost,
// the other one has everything.
void LossTrials::one_of_two_loses_its_disk() {
  mend();
  for (uint32_t left = 1 + tape_.choose(2); left > 0; --left) {
    write_some();
    Host& one = host(any());
    const Host& other = host(others(one.id()).front());
    one.crash(tape_.chance(500));
    pass(6 * profile_.election_timeout + 1s);
    if (other.node().raft().is_leader()) fail(other.name() + " leads although the other one may be there");
    expect(ask(put(other.id(), "alone", "x")), 503, "a write with one node of two");
    const uint32_t what = tape_.choose(4);
    if (what == 1) one.damage_disk();
    if (what > 1) one.wipe_disk();
    one.start();
    world().wait_until(one.name() + (what == 0 ? " comes back" : " comes back without its data") +
                           ", and the two do not work together",
                       60s, [&] { return all_vote() && serving() != nullptr; });
    expect_written_everywhere();
  }
}

// This node has lost entries that others count on. So it must start empty, and no other node must.
void LossTrials::an_old_copy_is_found_out() {
  mend();
  Host& one = host(any());
  write_some();
  for (uint32_t left = tape_.choose(3); left > 0; --left) restart(one);
  one.copy_disk();
  const uint64_t copied = one.disk().copied_epochs()->epoch;
  write_some();
  // Only then is it known for certain that the copy is older.
  const Incarnation disk = one.disk().incarnation();
  world().wait_until("the others do not learn that the disk of " + one.name() + " is in use",
                     20s + 10 * profile_.election_timeout, [&] {
                       return std::all_of(nodes_.begin(), nodes_.end(), [&](const Host* other) {
                         return other == &one || other->disk().known_epoch(disk).epoch >= copied + 2;
                       });
                     });
  const uint64_t found_out = one.rollbacks_found_out();
  one.crash(true);
  one.roll_back_disk();
  one.start();
  world().wait_until(one.name() + " goes on with an old copy of its disk", 30s,
                     [&] { return one.rollbacks_found_out() > found_out; });
  world().wait_until(one.name() + " has set an old disk aside, and is not taken in again", 60s,
                     [&] { return has_vote(one); });
  expect_written_everywhere();
}

void LossTrials::expect_waiting(const std::vector<Host*>& empty, const std::string& reason) {
  for (const Host* one : empty) {
    const auto waits_for = [&] { return status_of(one->node(), one->clock()).waits_for; };
    if (!within(kLinkPatience, [&] { return waits_for().find(reason) != std::string::npos; }))
      fail(one->name() + " should say that " + reason + ", and says: " + waits_for());
  }
  pass(2 * profile_.election_timeout + 500ms);
  for (const Host* one : empty) {
    if (one->node().raft().hard_state().cluster_id)
      fail(one->name() + " belongs to a cluster, although " + reason);
  }
}

// All disks but one are lost, and then that one too.
void LossTrials::a_cluster_is_founded_by_all() {
  mend();
  world().allow_another_cluster();
  Host& last = host(any());
  std::vector<Host*> empty;
  for (const HostId other : others(last.id()))
    empty.insert(empty.begin() + tape_.choose(static_cast<uint32_t>(empty.size() + 1)), &host(other));
  for (Host* one : nodes_) one->crash(true);
  for (Host* one : empty) one->wipe_disk();
  for (Host* one : empty) one->start();
  expect_waiting(empty, "creating a cluster requires all " + std::to_string(nodes_.size()) + " nodes; " +
                            std::to_string(empty.size()) + " present");
  if (tape_.chance(500)) {
    last.start();
    expect_waiting(empty, "node " + last.name() + " belongs to cluster");
    last.crash(tape_.chance(500));
  }
  last.wipe_disk();
  last.start();
  // After a power failure, the others notice only after five seconds that their links to it are gone.
  world().wait_until("all nodes are there, and no cluster is founded",
                     kLinkPatience + 10s + 6 * profile_.election_timeout, [&] { return all_vote(); });
  expect_one_state();
}

// One node alone gets its data from the others. Without their majority, each saves what it has in memory.
void LossTrials::deleted_files_are_noticed() {
  mend();
  write_some();
  std::vector<Host*> struck = nodes_;
  for (uint32_t spared = tape_.choose(3); spared > 0; --spared)
    struck.erase(struck.begin() + tape_.choose(static_cast<uint32_t>(struck.size())));
  const bool is_unmounted = tape_.chance(250);
  std::map<const Host*, std::pair<Incarnation, uint32_t>> before;
  for (Host* one : struck) {
    before[one] = {one->disk().incarnation(), one->boots()};
    one->lose_files(is_unmounted);
  }
  const auto write = [&] {
    const std::string key = "lasting" + std::to_string(++users_);
    const bool is_done = ask(put(any(), key, key)).status == 201;
    if (is_done) written_[key] = key;
    return is_done;
  };
  (void)write();
  pass(1100ms);
  const auto has_restarted = [&](const Host* one) { return one->boots() > before.at(one).second; };
  if (struck.size() > 1 && write() && std::ranges::none_of(struck, has_restarted))
    fail("a write is acknowledged although a majority has lost its files");
  if (is_unmounted) {
    pass(5s + 4 * profile_.election_timeout);
    if (std::ranges::any_of(struck, has_restarted)) fail("a node whose volume is unmounted writes elsewhere");
    for (Host* one : struck) one->mount_again();
  }
  world().wait_until("a node doesn't get its files back", 60s, [&] {
    return (is_unmounted || std::ranges::all_of(struck, has_restarted)) && all_vote() && serving() != nullptr;
  });
  const auto is_itself = [&](const Host* one) { return one->disk().incarnation() == before.at(one).first; };
  if (struck.size() > 1 && std::ranges::count_if(struck, is_itself) + 1 < std::ssize(struck))
    fail("several nodes have given up the data in their memory");
  for (Host* one : nodes_) one->crash(true);
  for (Host* one : nodes_) one->start();
  expect_written_everywhere();
}

}  // namespace patronus::sim
