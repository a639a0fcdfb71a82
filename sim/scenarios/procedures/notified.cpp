// Each problem gives a notification and an all-clear, although the receiver fails and the leader dies
// meanwhile.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "io/services/events/records.h"
#include "io/services/notifications/backlog.h"
#include "sim/scenarios/procedures/small_world.h"
#include "sim/scenarios/procedures/trials.h"
#include "sim/world/archive_target.h"
#include "sim/world/lines.h"
#include "sim/world/receiver.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

enum class NotifiedProblem : uint8_t {
  kDeadNode,
  kLostMajority,
  kCutOffNode,
  kFlappingSite,
  kFailingBackup,
  kArchiveGap
};

// Works in a small world of five nodes, so that the leader can die while another node is down.
class NotifiedCluster final : public Trials {
 public:
  NotifiedCluster(SmallWorld& world, Receiver& receiver)
      : Trials(world.examination()), world_(world), receiver_(receiver) {}
  std::vector<Trial> all() override { return {}; }

  void add_target();
  void lose_a_node();
  void lose_the_majority();
  void cut_off_a_node();
  void let_a_site_flap(Lines& lines);
  void mend_the_backup(ArchiveProfile& faults);
  void outrun_the_archive(ArchiveProfile& faults);
  void check_all_notifications();

 private:
  static constexpr Duration kPatience = 8min;  // the history waits longer for the end of what has flapped
  static constexpr Duration kGapShown = 1h;

  bool has_attempt(const std::string& code, const std::string& state, bool must_be_taken) const;
  // Often the leader dies as soon as the first request is under way.
  void await(const std::string& code, const std::string& state, bool may_kill_leader = true);
  const Host* find_leader() const;
  bool is_everything_resolved() const;

  SmallWorld& world_;
  Receiver& receiver_;
};

class NotificationTrials final : public Trials {
 public:
  explicit NotificationTrials(Examination& shared) : Trials(shared), outside_(shared) {}
  std::vector<Trial> all() override {
    return {{"a dead node is notified", true, [this] { notify_of(NotifiedProblem::kDeadNode); }},
            {"a lost majority is notified", true,
             [this] {
               notify_of(tape_.chance(300) ? NotifiedProblem::kCutOffNode : NotifiedProblem::kLostMajority);
             }},
            {"a flapping site is notified", profile_.probes,
             [this] { notify_of(NotifiedProblem::kFlappingSite); }},
            {"a failing backup is notified", profile_.archive.is_on,
             [this] { notify_of(NotifiedProblem::kFailingBackup); }},
            // Its hour takes seconds, so only worlds with a short log have it.
            {"a gap in the archive is notified",
             profile_.archive.is_on && profile_.log_retention.bytes_max < 64 * limits::kKiB,
             [this] { notify_of(NotifiedProblem::kArchiveGap); }}};
  }

 private:
  void notify_of(NotifiedProblem problem);

  Examination& outside_;
};

}  // namespace

std::unique_ptr<Trials> notification_trials(Examination& shared) {
  return std::make_unique<NotificationTrials>(shared);
}

void NotificationTrials::notify_of(NotifiedProblem problem) {
  Profile profile = SmallWorld::calm_profile(profile_, 5);
  // Minutes pass here, which would take long with frequent heartbeats and probes.
  profile.election_timeout = 2s;
  profile.heartbeat_interval = 400ms;
  profile.probe_interval = 1s;
  profile.probes = problem == NotifiedProblem::kFlappingSite;
  profile.segment_bytes = std::max<size_t>(profile.segment_bytes, 64 * limits::kKiB);
  // The small world's own archive stays off, since its checker knows no target that fails for long.
  profile.archive = {.pace = {}, .sync_interval = 1s};
  if (problem == NotifiedProblem::kArchiveGap) {
    profile.checkpoint_pace = {.bytes = 2 * limits::kKiB, .interval = 1s};
    profile.log_retention = {
        .tail_bytes = 4 * limits::kKiB, .tail_entries = 20, .bytes_max = 8 * limits::kKiB};
  }
  ArchiveProfile faults;
  if (problem == NotifiedProblem::kFailingBackup) faults.failure_permille = 1'000;
  Tape tape = Tape::from_seed(tape_.word());
  std::optional<Lines> lines;  // outlives the machines
  SmallWorld world(outside_, profile, Special{});
  Events& events = world.examination().events;
  Receiver receiver(events, tape.track("receiver"));
  ArchiveTarget archive(faults, events, tape, [](const auto&, const auto&) {});
  lines.emplace(profile, events, tape, [&world]() -> const Tables& { return world.checkers().tables(); });
  for (Host* node : world.examination().nodes) {
    node->use_receiver(receiver);
    if (profile.probes) node->use_lines(*lines);
    if (problem == NotifiedProblem::kFailingBackup || problem == NotifiedProblem::kArchiveGap)
      node->use_archive(archive);
  }
  world.found();
  NotifiedCluster cluster(world, receiver);
  cluster.add_target();
  switch (problem) {
    case NotifiedProblem::kDeadNode:
      cluster.lose_a_node();
      break;
    case NotifiedProblem::kLostMajority:
      cluster.lose_the_majority();
      break;
    case NotifiedProblem::kCutOffNode:
      cluster.cut_off_a_node();
      break;
    case NotifiedProblem::kFlappingSite:
      cluster.let_a_site_flap(*lines);
      break;
    case NotifiedProblem::kFailingBackup:
      cluster.mend_the_backup(faults);
      break;
    case NotifiedProblem::kArchiveGap:
      cluster.outrun_the_archive(faults);
      break;
  }
  cluster.check_all_notifications();
}

void NotifiedCluster::add_target() {
  become_admin();
  expect(ask({any(), "POST", "/api/v1/notifications/targets", admin_.token,
              R"({"name":"ops","url":"https://receiver.example/"})", ""}),
         201, "adding a target");
  pass(2s);  // until all nodes have it on their disks
}

const Host* NotifiedCluster::find_leader() const {
  const auto found = std::ranges::find_if(
      nodes_, [](const Host* node) { return node->is_up() && node->node().knows_as_leader(); });
  return found == nodes_.end() ? nullptr : *found;
}

bool NotifiedCluster::has_attempt(const std::string& code, const std::string& state,
                                  bool must_be_taken) const {
  return std::ranges::any_of(receiver_.attempts(), [&](const Receiver::Attempt& attempt) {
    return attempt.code == code && attempt.state == state && (attempt.is_taken || !must_be_taken);
  });
}

void NotifiedCluster::await(const std::string& code, const std::string& state, bool may_kill_leader) {
  const std::string what = code + " (" + state + ")";
  world_.wait_until("no node sends " + what, kPatience, [&] { return has_attempt(code, state, false); });
  if (const Host* first = find_leader(); may_kill_leader && first != nullptr && tape_.chance(700)) {
    Host& dying = host(first->id());
    dying.crash(tape_.chance(500));
    pass(tape_.between(100ms, 15s));
    dying.start();
  }
  world_.wait_until("the receiver doesn't get " + what, kPatience,
                    [&] { return has_attempt(code, state, true); });
}

void NotifiedCluster::lose_a_node() {
  Host& dead = host(any());
  dead.crash(tape_.chance(500));
  await("silent", "firing");
  dead.start();
  await("silent", "resolved");
}

void NotifiedCluster::lose_the_majority() {
  const uint32_t first = tape_.choose(5);
  const auto nth = [&](uint32_t n) -> Host& { return *nodes_[(first + n) % 5]; };
  for (uint32_t n = 0; n < 3; ++n) nth(n).crash(tape_.chance(500));
  if (tape_.chance(300)) {
    for (uint32_t n = 3; n < 5; ++n) nth(n).crash(false);
    pass(tape_.between(1s, 1h));
    for (uint32_t n = 3; n < 5; ++n) nth(n).start();
  }
  await("no_quorum", "firing", false);
  // Receivers refuse a signature with an old time, such as that of a restarted node's last entry.
  const int64_t age_s = nth(3).clock().wall.unix_ms / 1000 - receiver_.last_timestamp();
  expect_that(age_s < 300,
              "a node without a majority signs with a time that is " + std::to_string(age_s) + " s old");
  // Then no node of the next majority knows that the outage was reported.
  if (tape_.chance(400)) {
    for (uint32_t n = 3; n < 5; ++n) nth(n).crash(true);
  }
  for (uint32_t n = 0; n < 3; ++n) nth(n).start();
  await("no_quorum", "resolved", nth(3).is_up());
  for (uint32_t n = 3; n < 5; ++n) nth(n).start();
}

void NotifiedCluster::cut_off_a_node() {
  const HostId alone = any();
  for (const HostId other : others(alone)) {
    network_.cut(alone, other);
    network_.cut(other, alone);
  }
  await("no_quorum", "firing", false);
  await("silent", "firing");
  if (tape_.chance(500)) {
    host(alone).crash(tape_.chance(500));
    host(alone).start();
    pass(tape_.between(0s, 30s));
  }
  network_.heal_all();
  await("no_quorum", "resolved");
}

void NotifiedCluster::let_a_site_flap(Lines& lines) {
  // While no site responds, the nodes doubt their own connection instead.
  for (const std::string line : {"line1.example:7000", "line2.example:7000"}) {
    lines.set(line, {10ms});
    expect(ask({any(), "POST", "/api/v1/sites", admin_.token,
                R"({"name":")" + line + R"(","endpoints":[{"address":")" + line +
                    R"(","interface_type":"lte"}]})",
                ""}),
           201, "creating a site");
  }
  for (int round = 0; round < 3; ++round) {
    pass(round == 0 ? 20s : 60s);
    lines.set("line1.example:7000", {.is_dead = true});
    if (round == 0) await("site_down", "firing");
    pass(round == 0 ? 5s : 30s);
    lines.set("line1.example:7000", {10ms});
  }
  expect_that(!has_attempt("site_down", "resolved", false), "a site that flaps gets an all-clear in between");
  await("site_down", "resolved");
}

void NotifiedCluster::mend_the_backup(ArchiveProfile& faults) {
  await("backup", "firing");
  faults.failure_permille = 0;
  await("backup", "resolved");
}

// While the target is away, all nodes remove entries that it lacks.
void NotifiedCluster::outrun_the_archive(ArchiveProfile& faults) {
  pass(10s);  // for the first base
  faults.outage_permille = 1'000;
  pass(1s);
  const Index unarchived = leader()->node().raft().log().last_index().next();
  const auto has_it = [&](const Host* node) { return node->node().raft().log().stored_base() <= unarchived; };
  for (int writes = 0; std::ranges::any_of(nodes_, has_it); ++writes) {
    expect_that(writes < 200, "a node keeps more log for the archive than it may");
    expect_written(ask(put(any(), "filler", std::string(600, 'f'))), "a write while the target is away");
    pass(200ms);
  }
  if (tape_.chance(500)) await("backup", "firing");
  faults.outage_permille = 0;
  await("archive_gap", "firing");
}

// True if no event is open, and the last that the receiver has of each problem is its all-clear.
bool NotifiedCluster::is_everything_resolved() const {
  const Host* first = find_leader();
  if (first == nullptr || !events::head_of(first->node().store()).open.empty()) return false;
  const StateView& state = first->node().store();
  const auto progress = notify::stored<notify::Progress>(state, notify::kProgressPrefix, "ops");
  if (!progress.outbox.empty() ||
      !advanced(progress.record(), {.name = "ops"}, notify::happenings_in(state), 2).outbox.empty())
    return false;
  std::map<std::string, std::string> states;
  for (const Receiver::Attempt& attempt : receiver_.attempts()) {
    if (attempt.is_taken) states[attempt.key] = attempt.state;
  }
  return std::ranges::all_of(states, [](const auto& entry) { return entry.second == "resolved"; });
}

void NotifiedCluster::check_all_notifications() {
  pass(20s);  // a leader that was killed last may still become an event
  for (const Instant limit = events_.now() + kPatience; !is_everything_resolved(); pass(1s)) {
    // With a short log, any failing target can leave a gap.
    const Duration visible_for = has_attempt("archive_gap", "firing", false) ? kGapShown : Duration{};
    expect_that(events_.now() < limit + visible_for, "a notification has no all-clear");
  }
  std::map<std::pair<std::string, std::string>, std::string> ids;  // by event and state
  for (const Receiver::Attempt& attempt : receiver_.attempts()) {
    if (attempt.id.ends_with("-raised")) continue;
    const std::string& id = ids.try_emplace({attempt.event, attempt.state}, attempt.id).first->second;
    expect_that(id == attempt.id, "a repeat of " + id + " has the id " + attempt.id);
  }
  const Host& first = *leader();
  for (const events::StoredEvent& stored : events::all_events(first.node().store())) {
    for (const std::string state : {"firing", "resolved"}) {
      const bool is_taken = std::ranges::any_of(receiver_.attempts(), [&](const Receiver::Attempt& attempt) {
        return attempt.event == stored.event.id && attempt.state == state && attempt.is_taken;
      });
      expect_that(is_taken, "the receiver never gets " + stored.event.id + " (" + state + ")");
    }
  }
  const size_t attempts = receiver_.attempts().size();
  pass(20s);
  expect_that(receiver_.attempts().size() == attempts, "a healthy cluster goes on sending notifications");
}

}  // namespace patronus::sim
