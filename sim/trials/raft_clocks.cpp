// Trials about what a node keeps over restarts, and about the clocks by which sessions and leases end. Each
// is compared with a few numbers.
#include <algorithm>
#include <cstdlib>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/upkeep.h"
#include "core/raft/leader_clock.h"
#include "core/raft/wall_clocks.h"
#include "sim/trials/raft_alone.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class RaftClockTrials final : public SoleRaftTrials {
 public:
  using SoleRaftTrials::SoleRaftTrials;
  std::vector<Trial> all() override {
    return {
        {"epochs of a disk are counted", true, 120, [this] { epochs_are_counted(); }, true},
        {"a node remembers what it stored", true, 120, [this] { a_node_remembers_what_it_stored(); }, true},
        {"most clocks are right", true, 120, [this] { most_clocks_are_right(); }, true},
        {"a leader's time goes on", true, 120, [this] { a_leaders_time_goes_on(); }, true},
        {"readings of a clock come back", true, 120, [this] { readings_come_back(); }, true},
        {"used sessions are noted in time", true, 120, [this] { used_sessions_are_noted_in_time(); }, true},
        {"ends of sessions are proposed once", true, 120, [this] { ends_are_proposed_once(); }, true},
    };
  }

 private:
  void epochs_are_counted();
  void a_node_remembers_what_it_stored();
  void most_clocks_are_right();
  void a_leaders_time_goes_on();
  void readings_come_back();
  void used_sessions_are_noted_in_time();
  void ends_are_proposed_once();

  DiskEpoch draw_known(const EpochRecord& own);
};

}  // namespace

std::unique_ptr<Trials> raft_clock_trials(Examination& shared) {
  return std::make_unique<RaftClockTrials>(shared);
}

// What another member says that it knows: often this disk's epoch, sometimes an old one or another disk's.
DiskEpoch RaftClockTrials::draw_known(const EpochRecord& own) {
  DiskEpoch known{Incarnation{1}, own.epoch, own.processes.empty() ? 0 : own.processes.back()};
  const uint32_t what = draw(6);
  if (what == 0) known.incarnation = Incarnation{2};
  if (what == 1) known.epoch = known.epoch == 0 ? 1 : known.epoch - 1;
  if (what == 2) known.process = 1;
  if (what == 3 && !own.processes.empty()) known.process = own.processes.front();
  return known;
}

// A new epoch begins only once another member knows the one before. So an old copy can't overtake it.
void RaftClockTrials::epochs_are_counted() {
  const std::vector<Entry> log{configured(1, 1, {member(1, MemberState::kVoter)})};
  uint64_t process = 0;
  SoleRaft one(name(1), Incarnation{1}, log, reached(1));
  process = one.next_process() - 1;
  EpochRecord own;
  EpochRecord on_disk;
  for (int step = 0; step < 60; ++step) {
    const uint32_t what = draw(10);
    if (what < 3) {
      (void)one.act([&](Raft& raft, RaftOutput& out) { one.epochs().begin_epoch(raft, out); });
      if (own.epoch == 0 || own.confirmed) own = {own.epoch + 1, false, {process}, {}};
    } else if (what < 6) {
      const DiskEpoch known = draw_known(own);
      (void)one.act([&](Raft& raft, RaftOutput& out) { one.epochs().confirm(known, raft, out); });
      const bool is_own = known.incarnation == Incarnation{1} && known.epoch == own.epoch && own.epoch > 0 &&
                          std::count(own.processes.begin(), own.processes.end(), known.process) > 0;
      own.confirmed = own.confirmed || is_own;
    } else if (what < 9) {
      (void)one.end_writes();
      on_disk = own;
      if (one.epochs().durable() != own) fail("a node tells another epoch than it has on its disk");
    } else {
      process = one.next_process();
      one.restart();
      own = on_disk;
      if (own.confirmed) {
        own = {own.epoch + 1, false, {process}, {}};
      } else if (own.epoch > 0 && own.processes.size() < limits::kEpochProcessesMax) {
        own.processes.push_back(process);
      }
      on_disk = own;
    }
    if (one.raft().hard_state().record != encode_epochs(own))
      fail("a disk is in epoch " + std::to_string(one.epochs().record().epoch) + ", where it should be in " +
           std::to_string(own.epoch) + ", or counts its processes wrongly");
    if (one.epochs().durable().epoch > on_disk.epoch)
      fail("a node tells an epoch that is not on its disk yet");
    const DiskEpoch told = one.epochs().own();
    if (told.incarnation != Incarnation{1} || told.epoch != one.epochs().durable().epoch)
      fail("a node tells the epoch of another disk");
  }
}

void RaftClockTrials::a_node_remembers_what_it_stored() {
  for (int round = 0; round < 12; ++round) {
    const HardState hard{
        Term{tape_.word()}, draw(2) == 0 ? NodeId{} : name(draw(9)), {{tape_.word(), 5}}, tape_.word(), {}};
    std::string bytes;
    Writer out(bytes);
    encode(out, hard);
    Reader in(bytes);
    if (decode<HardState>(in) != hard || !in.done()) fail("a node forgets its term, its vote or its cluster");

    EpochRecord epochs{1 + draw(9), draw(2) == 0, {}, {}};
    for (size_t left = 1 + draw(limits::kEpochProcessesMax); left > 0; --left)
      epochs.processes.push_back(tape_.word());
    for (uint64_t left = draw(limits::kMembersMax + 1); left > 0; --left)
      epochs.others.push_back({Incarnation{left}, tape_.word(), tape_.word()});
    if (decode_epochs(encode_epochs(epochs).view()) != epochs) fail("a node forgets the epochs of disks");

    Entry entry = draw_entry(1 + draw(1'000), 1 + draw(9));
    entry.kind = static_cast<EntryKind>(1 + draw(3));
    entry.stamp = {draw(2) == 0 ? limits::kStampMax : draw(99), draw(2) == 0 ? limits::kStampMax : draw(99)};
    const uint32_t wrong = draw(8);
    if (wrong == 1) entry.stamp.lease_ms = draw(2) == 0 ? -1 : limits::kStampMax + 1;
    if (wrong == 2) entry.stamp.wall_ms = draw(2) == 0 ? -1 : limits::kStampMax + 1;
    if (wrong == 3) entry.kind = static_cast<EntryKind>(4 * draw(2));
    if (wrong == 4) entry.index = Index{draw(2) == 0 ? 0 : limits::kCounterMax + 1};
    if (wrong == 5) entry.term = Term{};
    bytes.clear();
    encode(out, entry);
    if (bytes.size() != entry.encoded_bytes()) fail("an entry has another size than it says");
    Reader third(bytes);
    const Entry read = decode<Entry>(third);
    const bool is_good = wrong == 0 || wrong > 5;
    if (third.done() != is_good || (is_good && read != entry))
      fail(is_good ? "an entry is read otherwise than it was written" : "an impossible entry is accepted");
  }
}

// Within ten seconds of each other. Some voters may be joining or leaving.
void RaftClockTrials::most_clocks_are_right() {
  for (int round = 0; round < 30; ++round) {
    Configuration members{kSoleCluster, {member(1, MemberState::kVoter)}};
    std::vector<std::optional<int64_t>> clocks{int64_t{draw(3)} * limits::kWallOffsetMaxMs};
    for (uint64_t i = 2 + draw(5); i > 1; --i) {
      const uint32_t what = draw(8);
      members.members.push_back(member(members.members.size() + 1,
                                       what < 5 ? MemberState::kVoter : static_cast<MemberState>(what - 3)));
      clocks.emplace_back(int64_t{draw(4)} * limits::kWallOffsetMaxMs + draw(2));
      if (tape_.chance(150)) clocks.back().reset();
    }
    const auto agree = [&](int64_t offset) {
      for (const MemberState other_half : {MemberState::kJoining, MemberState::kLeaving}) {
        size_t voters = 0;
        size_t near = 0;
        for (size_t i = 0; i < clocks.size(); ++i) {
          const MemberState state = members.members[i].state;
          if (state == MemberState::kLearner || state == other_half) continue;
          ++voters;
          if (clocks[i] && std::abs(*clocks[i] - offset) <= limits::kWallOffsetMaxMs) ++near;
        }
        if (2 * near <= voters) return false;
      }
      return true;
    };
    const std::optional<int64_t> agreed = agreed_wall_offset_ms(
        members, *clocks[0], [&](const Member& one) { return clocks[one.incarnation.value - 1]; });
    bool is_possible = false;
    for (size_t i = 0; i < clocks.size(); ++i)
      is_possible = is_possible || (members.members[i].votes() && clocks[i] && agree(*clocks[i]));
    if (agreed.has_value() != is_possible) fail("a leader does not know whether most clocks agree");
    if (agreed && !agree(*agreed)) fail("a leader believes a clock that most others contradict");
    if (agree(*clocks[0]) && agreed != clocks[0])
      fail("a leader does not believe its own clock, which is right");
  }
}

// Lease time counts how long there is a leader, and at most one step while it was stopped. Wall time follows
// what most clocks show, and never goes back by itself.
void RaftClockTrials::a_leaders_time_goes_on() {
  const auto ms = [](int64_t count) { return std::chrono::milliseconds(count); };
  constexpr int64_t kStepMs = 500;
  Instant now{5'000'000'000};
  int64_t lease = draw(100'000);
  int64_t wall = 1'700'000'000'000;
  LeaderClock clock({lease, wall}, now, ms(kStepMs));
  for (int step = 0; step < 60; ++step) {
    const int64_t passed = draw(3) == 0 ? draw(3 * kStepMs) : draw(100);
    now = now + ms(passed);
    std::optional<int64_t> agreed;
    if (tape_.chance(700)) agreed = wall + draw(400) - 200;
    const int64_t next_lease = lease + std::min(passed, kStepMs);
    const int64_t next_wall = agreed ? std::max(wall, *agreed) : wall + passed;
    const Stamp last{tape_.chance(100) ? next_lease + 5 : 0, tape_.chance(100) ? next_wall + 5 : 0};
    const Stamp stamp = clock.stamp(now, last, agreed);
    if (stamp.lease_ms != std::max(next_lease, last.lease_ms) ||
        stamp.wall_ms != std::max(next_wall, last.wall_ms))
      fail("a leader's time is " + std::to_string(stamp.lease_ms) + " and " + std::to_string(stamp.wall_ms) +
           " ms, where it should be " + std::to_string(next_lease) + " and " + std::to_string(next_wall));
    lease = next_lease;
    if (tape_.chance(100)) {
      wall = next_wall - 40'000;
      clock.correct(now, wall);
    } else {
      wall = next_wall;
      clock.advance(now, agreed);
    }
  }
}

// A reading counts once a majority has answered a round that began after it arrived.
void RaftClockTrials::readings_come_back() {
  ClockEcho echo;
  std::vector<std::pair<Instant, uint64_t>> heard;  // readings, and the round in which each arrived
  uint64_t latest = 1;
  uint64_t confirmed = 0;
  Instant now{1'000'000'000};
  for (int step = 0; step < 80; ++step) {
    now = now + std::chrono::milliseconds(1 + draw(30));
    const uint32_t what = draw(3);
    if (what == 0) ++latest;
    if (what == 1) {
      heard.emplace_back(now, latest);
      echo.heard(now, Round{latest});
    }
    if (what == 2) {
      confirmed += draw(static_cast<uint32_t>(latest - confirmed) + 1);
      (void)echo.confirmed(Round{confirmed}, 100ms);
      if (!heard.empty() && heard.back().second < confirmed && echo.reading() != heard.back().first)
        fail("a reading of a clock is confirmed, and does not come back");
    }
    const bool is_true =
        echo.reading() == Instant{} || std::any_of(heard.begin(), heard.end(), [&](const auto& one) {
          return one.first == echo.reading() && one.second < confirmed;
        });
    if (!is_true) fail("a reading of a clock comes back before it is confirmed");
  }
}

// Once a second at most, and each session once a minute.
void RaftClockTrials::used_sessions_are_noted_in_time() {
  SessionKeeper keeper;
  std::set<std::string> used;
  Instant next;
  Instant now{1'000'000'000};
  for (int step = 0; step < 80; ++step) {
    now = now + std::chrono::milliseconds(draw(400));
    const std::string id = name(draw(6));
    SessionView session;
    session.id = id;
    session.seen_lease_ms = 5'000;
    const int64_t ago = 60'000 + draw(3) - 1;
    keeper.touch(session, {session.seen_lease_ms + ago, 0});
    if (ago >= 60'000) used.insert(id);
    if (keeper.deadline() != (used.empty() ? Instant::never() : next))
      fail("it is not known when used sessions must be noted");
    if (draw(2) == 0) continue;
    const std::optional<TouchSessionsOp> noted = keeper.take_touches(now);
    const bool is_due = !used.empty() && now >= next;
    if (noted.has_value() != is_due ||
        (noted && noted->ids != std::vector<std::string>(used.begin(), used.end())))
      fail("used sessions are noted too early, too late or not all");
    if (!is_due) continue;
    used.clear();
    next = now + 1s;
  }
}

// When a session's time is over, a leader proposes its end, and again only after two seconds without effect.
void RaftClockTrials::ends_are_proposed_once() {
  SessionKeeper keeper;
  Now now{Instant{1'000'000'000}, WallTime{}};
  Stamp time{1'000, 1'000};
  const auto pass_by = [&](int64_t ms) {
    now.mono = now.mono + std::chrono::milliseconds(ms);
    time = {time.lease_ms + ms, time.wall_ms + ms};
  };
  for (size_t count = 12; count > 0; --count) {
    const int64_t wait = 1 + draw(5'000);
    const NextExpiry next{time.lease_ms + wait, count};
    if (keeper.expiry_is_due(next, time.lease_ms, now) ||
        keeper.deadline() != now.mono + std::chrono::milliseconds(wait))
      fail("a session should end in " + std::to_string(wait) + " ms, and its leader does not wait for that");
    pass_by(wait - 1);
    if (keeper.expiry_is_due(next, time.lease_ms, now)) fail("a session ends too early");
    pass_by(1 + 20);  // a moment later, if another one ended shortly before
    if (!keeper.expiry_is_due(next, time.lease_ms, now)) fail("a session's time is over, and nobody ends it");
    pass_by(1'999);
    if (keeper.expiry_is_due(next, time.lease_ms, now))
      fail("the end of a session is proposed again and again");
    pass_by(1);
    if (!keeper.expiry_is_due(next, time.lease_ms, now))
      fail("the end of a session was lost, and is not proposed again");
    if (tape_.chance(300)) {
      keeper.rest();
      if (keeper.deadline() != Instant::never()) fail("a node that does not lead waits for ends of sessions");
    }
  }
  if (keeper.expiry_is_due(std::nullopt, time.lease_ms, now) || keeper.deadline() != Instant::never())
    fail("a leader waits for ends of sessions, and there are none");
}

}  // namespace patronus::sim
