// Trials about the small classes of a node that judge something: which component fails, when to transfer
// leadership, how fast a disk is. Each is compared with a search through all its inputs. They need neither
// nodes nor time.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/disk_epochs.h"
#include "core/node/health/disk_pace.h"
#include "core/node/health/health.h"
#include "core/node/transfer_policy.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class JudgeTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"the judges in a node are right", true, 120, [this] {
                     parts_are_judged_by_their_reports();
                     a_preferred_node_leads_in_the_end();
                     a_slow_disk_hands_over();
                     room_goes_before_preference();
                     a_disk_is_as_fast_as_most_writes();
                     for (int i = 0; i < 10; ++i) only_old_copies_are_distrusted();
                   }}});
  }

 private:
  struct PartReport {
    Now at;
    bool ok = false;
    std::string text;
  };
  void parts_are_judged_by_their_reports();
  struct Part {
    std::string name;
    Duration silence_max{};
  };
  void check_part(const Part& part, Now added, const std::vector<PartReport>& reports, Now now,
                  const ComponentView& view) const;

  void a_preferred_node_leads_in_the_end();
  void a_slow_disk_hands_over();
  void room_goes_before_preference();
  void a_disk_is_as_fast_as_most_writes();
  void only_old_copies_are_distrusted();

  size_t draw(size_t bound) { return tape_.choose(static_cast<uint32_t>(bound)); }
};

constexpr Duration kJudgeTimeout = 1s;
constexpr Duration kJudgePatience = limits::kTransferPatienceTimeouts * kJudgeTimeout;
constexpr Instant kJudgeBegin{1'000'000'000};

}  // namespace

std::unique_ptr<Trials> node_part_trials(Examination& shared) {
  return std::make_unique<JudgeTrials>(shared);
}

// A part is as it last reported, since the first of the reports in a row that say so.
void JudgeTrials::check_part(const Part& part, Now added, const std::vector<PartReport>& reports, Now now,
                             const ComponentView& view) const {
  bool ok = false;
  WallTime since = added.wall;
  Now last = added;
  std::string reason;
  for (const PartReport& report : reports) {
    // Silence counts as a failure, which a success ends at once.
    if (ok && part.silence_max != Duration::max() && report.at.mono - last.mono > part.silence_max) {
      ok = report.ok;
      since = ok ? report.at.wall : WallTime{last.wall.unix_ms + in_ms(part.silence_max)};
    }
    last = report.at;
    if (report.ok != ok) since = report.at.wall;
    ok = report.ok;
    reason = report.text;
  }
  const bool is_silent = ok && part.silence_max != Duration::max() && now.mono - last.mono > part.silence_max;
  if (is_silent) since = WallTime{last.wall.unix_ms + in_ms(part.silence_max)};
  const bool has_reason = is_silent || reports.empty() ? !view.reason.empty() : true;
  const bool is_same_reason = is_silent || reason.empty() || view.reason == reason;
  if (view.name != part.name || view.ok != (ok && !is_silent) || !has_reason || !is_same_reason)
    fail("after " + std::to_string(reports.size()) + " reports, part " + part.name + " is " +
         (view.ok ? "well" : "failing") + ": " + view.reason);
  if (view.since != since)
    fail("part " + part.name + " is " + (view.ok ? "well" : "failing") + " since " +
         std::to_string(since.unix_ms - added.wall.unix_ms) + " ms after the start, and says since " +
         std::to_string(view.since.unix_ms - added.wall.unix_ms) + " ms");
}

void JudgeTrials::parts_are_judged_by_their_reports() {
  Now now{kJudgeBegin, WallTime{1'700'000'000'000}};
  const Now added = now;
  Health health;
  std::vector<Part> parts;
  for (const char* name : {"first", "second", "third"}) {
    parts.push_back({name, tape_.chance(500) ? Duration::max() : 3s});
    health.add(name, now, parts.back().silence_max);
  }
  std::vector<std::vector<PartReport>> reports(parts.size());
  for (int i = 0; i < 60; ++i) {
    const size_t which = draw(parts.size());
    const bool ok = tape_.chance(500);
    const std::string text = (ok ? "remark " : "reason ") + std::to_string(i);
    reports[which].push_back({now, ok, text});
    if (ok) {
      health.ok(parts[which].name, now, text);
    } else {
      health.failed(parts[which].name, text, now);
    }
    health.failed("nobody", "it is not there", now);
    // At the limit of silence, and just after it.
    constexpr Duration kPauses[] = {100ms, 500ms, 2s, 3s, 3001ms};
    const Duration pause = kPauses[draw(std::size(kPauses))];
    now = {now.mono + pause, WallTime{now.wall.unix_ms + in_ms(pause)}};
    const std::vector<ComponentView> views = health.view(now);
    if (views.size() != parts.size()) fail("there are more or fewer parts than were added");
    for (size_t at = 0; at < parts.size(); ++at) check_part(parts[at], added, reports[at], now, views[at]);
  }
}

// Each attempt doubles the pause before the next one, up to a limit. After a long rest the pause is short
// again.
void JudgeTrials::a_preferred_node_leads_in_the_end() {
  const auto own = static_cast<uint8_t>(draw(50));
  TransferPolicy policy(own, kJudgeTimeout);
  const auto above = static_cast<uint8_t>(own + 1);
  const std::vector<Contender> equal{{"n2", own, 2ms}, {"n3", 0, 1ms}, {"n4", 100, 300ms}, {"n5", 100, 0ms}};
  std::vector<Contender> all = equal;
  all.insert(all.begin() + static_cast<std::ptrdiff_t>(draw(all.size() + 1)), {"n6", above, 3ms});
  const auto chosen = [&](Instant now, const std::vector<Contender>& contenders) {
    const auto choice = policy.review(now, kJudgeBegin, 2ms, LogSpace::kPlenty, contenders);
    return choice ? choice->target : NodeId{};
  };
  Instant next = kJudgeBegin + kJudgePatience;
  Duration pause = kJudgePatience;
  constexpr Duration kLongest = limits::kTransferBackOffFactorMax * kJudgePatience;
  const size_t rest_after = 2 + draw(10);
  for (size_t times = 0; times < 14; ++times) {
    if (!chosen(next - 1ms, all).empty()) fail("leadership is handed over again too soon");
    if (!chosen(next, equal).empty())
      fail("leadership goes to a node that is not preferred, or has a slow disk");
    if (times == rest_after) {
      next = next + kLongest + 1ms;
      pause = kJudgePatience;
    }
    if (const NodeId target = chosen(next, all); target != "n6")
      fail("a node with a higher priority does not get leadership after " +
           std::to_string(in_ms(next - kJudgeBegin)) + " ms, but " + (target.empty() ? "nobody" : target));
    next = next + pause;
    pause = std::min(2 * pause, kLongest);
  }
}

void JudgeTrials::a_slow_disk_hands_over() {
  TransferPolicy policy(0, kJudgeTimeout);
  const Duration slow = 4 * policy.slow_above();
  const Duration good = policy.slow_above() / 2;
  const std::vector<Contender> none{{"n2", 0, good + 1ms}, {"n3", 0, 0ms}};
  const std::vector<Contender> all{{"n2", 0, good}, {"n3", 0, 0ms}, {"n4", 0, good - 1ms}, {"n5", 0, good}};
  const Instant begin = kJudgeBegin + tape_.between(0ms, 60s);
  const auto chosen = [&](Instant now, Duration pace, const std::vector<Contender>& contenders) {
    const auto choice = policy.review(now, kJudgeBegin, pace, LogSpace::kPlenty, contenders);
    return choice ? choice->target : NodeId{};
  };
  // It was slow for a moment, and recovers.
  (void)chosen(begin, slow, none);
  if (!chosen(begin + kJudgePatience - 1ms, slow, all).empty())
    fail("a disk that has just become slow hands over");
  if (!chosen(begin + kJudgePatience, good - 1ms, all).empty()) fail("a disk that is fast again hands over");
  const Instant again = begin + kJudgePatience + 1s;
  (void)chosen(again, slow, none);
  if (!chosen(again + kJudgePatience - 1ms, slow, all).empty())
    fail("the time before a disk was fast counts when it is slow again");
  if (!chosen(again + kJudgePatience, slow, none).empty())
    fail("a slow disk hands over to one that is not fast");
  if (const NodeId target = chosen(again + kJudgePatience, slow, all); target != "n4")
    fail("a slow disk hands over to " + (target.empty() ? "nobody" : target) + ", not to the fastest one");
}

void JudgeTrials::room_goes_before_preference() {
  for (const LogSpace own : {LogSpace::kNone, LogSpace::kLow, LogSpace::kPlenty}) {
    TransferPolicy policy(0, kJudgeTimeout);
    const std::vector<Contender> less{{"n2", 100, 2ms, LogSpace::kNone}};
    const std::vector<Contender> all{{"n2", 100, 2ms, LogSpace::kNone},
                                     {"n3", 50, 2ms, LogSpace::kUnknown},
                                     {"n4", 0, 500ms, LogSpace::kPlenty},
                                     {"n5", 0, 2ms, LogSpace::kLow}};
    const auto chosen = [&](Instant now, const std::vector<Contender>& contenders) {
      const auto choice = policy.review(now, kJudgeBegin, 2ms, own, contenders);
      return choice ? choice->target : NodeId{};
    };
    const bool is_full = own != LogSpace::kPlenty;
    const Instant begin = kJudgeBegin + 1ms;
    if (!chosen(begin, less).empty()) fail("leadership goes to a node with no more room");
    if (chosen(begin, all) != (is_full ? "n4" : ""))
      fail("a leader with a full disk does not hand over at once");
    if (!chosen(begin + limits::kTransferTimeout - 1ms, all).empty())
      fail("a leader with a full disk hands over while it does so already");
    if (chosen(begin + limits::kTransferTimeout, all) != (is_full ? "n4" : ""))
      fail("a leader with a full disk tries to hand over only once");
    if (own == LogSpace::kNone) continue;
    if (!chosen(kJudgeBegin + kJudgePatience, less).empty())
      fail("leadership goes to a preferred node with less room");
  }
}

void JudgeTrials::a_disk_is_as_fast_as_most_writes() {
  DiskPace pace;
  std::vector<Duration> writes;
  Instant now = kJudgeBegin;
  for (int i = 0; i < 40; ++i) {
    const Duration median = pace.pace(now);
    const Duration took = tape_.between(0ms, tape_.chance(200) ? 5s : 20ms);
    pace.began(now);
    now = now + took;
    if (pace.pace(now) != (writes.empty() ? Duration{0} : std::max(median, took)))
      fail("a write that is under way does not count as it should");
    pace.done(took);
    writes.push_back(took);
    std::vector<Duration> last(writes.end() - static_cast<std::ptrdiff_t>(std::min<size_t>(writes.size(), 8)),
                               writes.end());
    std::sort(last.begin(), last.end());
    now = now + 10s;
    if (pace.pace(now) != last[last.size() / 2] || pace.is_settled() != (writes.size() >= 4))
      fail("a disk is not as fast as most of its last writes");
  }
}

// The disk is used for a while. Reports from its past don't make it look rolled back. Then it is replaced by
// an old copy.
void JudgeTrials::only_old_copies_are_distrusted() {
  constexpr Incarnation kDisk{7};
  PeerIdentity disk{"n2", kDisk, {}, "", "", ""};
  uint64_t process = 100;
  disk.epoch = 1 + draw(3);
  disk.processes = {process};
  std::vector<PeerIdentity> past{disk};
  DiskEpochs epochs{{}};
  if (epochs.note(disk)) fail("a disk that nobody knew is distrusted");
  for (size_t left = 2 + draw(12); left > 0; --left) {
    const bool starts_anew = tape_.chance(500);
    if (starts_anew) ++process;
    if (!starts_anew || tape_.chance(500)) {
      ++disk.epoch;
      disk.processes = {process};
    } else if (disk.processes.size() < limits::kEpochProcessesMax) {
      disk.processes.push_back(process);
    } else {
      continue;
    }
    past.push_back(disk);
    const PeerIdentity& earlier = past[draw(past.size())];
    const uint64_t version = epochs.version();
    const std::optional<DiskEpoch> before = epochs.known(kDisk);
    // Another node tells of it, or a connection has outlived its process.
    if (tape_.chance(500)) {
      (void)epochs.hear({kDisk, earlier.epoch, earlier.processes.back()});
    } else if (tape_.chance(500) && !epochs.is_suspected(kDisk)) {
      (void)epochs.note(earlier);
    }
    if (epochs.known(kDisk) != before && epochs.version() == version)
      fail("what was learnt about a disk is not written down");
    if (epochs.rolled_back(kDisk)) fail("a disk is distrusted because of old news");
    if (tape_.chance(400)) continue;
    if (epochs.note(disk) || epochs.is_suspected(kDisk) || epochs.rolled_back(kDisk))
      fail("a disk that has just been asked is distrusted");
    if (epochs.known(kDisk) != DiskEpoch{kDisk, disk.epoch, process})
      fail("it is not known how far a disk is");
  }
  (void)epochs.note(disk);
  // What is known outlives the process that knows it.
  DiskEpochs later{{*epochs.known(kDisk)}};
  PeerIdentity copy = past[draw(past.size() - 1)];
  copy.processes.push_back(++process);
  for (DiskEpochs* one : {&epochs, &later}) {
    if (!one->note(copy) || !one->is_suspected(kDisk)) fail("an old copy of a disk is not asked again");
    if (one->note(copy) || !one->rolled_back(kDisk)) fail("an old copy of a disk is not found out");
    (void)one->note(disk);
    if (!one->rolled_back(kDisk) || one->is_suspected(kDisk)) fail("an old copy of a disk is trusted again");
  }
}

}  // namespace patronus::sim
