// Trials about wall clocks that are wrong, and about what nodes know of the cluster's time and of each other
// while much is written. In small worlds of their own, where all monotonic clocks are right.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/raft/limits.h"
#include "core/raft/quorum.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr int64_t kClocksApart = limits::kWallOffsetMaxMs + 200;  // these just don't agree
constexpr int64_t kClocksNear = limits::kWallOffsetMaxMs - 200;   // and these just do
constexpr int64_t kPlacesApart = 600'000;
constexpr int64_t kInexact = 400;  // messages between nodes and elections take a little

class ClockTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void most_clocks_set_the_time();
  void who_follows_is_up_to_date();

  // How far the cluster's time is ahead of the true one, as this node knows it.
  int64_t shift_ms(const Host& one) const {
    return one.node().cluster_stamp(one.clock()).wall_ms - kEpochMs - in_ms(events_.now() - Instant{});
  }
  // Far from all earlier ones. So clocks that were just set agree with none that were not.
  int64_t new_place() { return (tape_.chance(500) ? 1 : -1) * ++places_ * kPlacesApart; }
  // How long it takes until the leader knows all clocks, and all nodes its time.
  Duration until_known() const { return 2 * profile_.heartbeat_interval + most_for(4, 4); }
  void expect_shift(int64_t least, int64_t most);
  int64_t let_all_agree();
  void let_nobody_agree();
  void let_most_agree();
  void set_all_back();
  void perhaps_change_leader();
  void expect_one_time();
  std::string wrong_view(const Host& one, const Host& first) const;

  int64_t places_ = 0;
};

}  // namespace

std::vector<Trials::Trial> ClockTrials::all() {
  // Where only a few kilobytes may be on their way, a slow disk can't keep up with everybody.
  const bool is_wide = profile_.ceilings[static_cast<size_t>(Ceiling::kInflightBytes)] == 0;
  return {
      {"most clocks set the time", true,
       [this] { try_apart(some_nodes(), Special{}, &ClockTrials::most_clocks_set_the_time); }},
      {"who follows is up to date", is_wide,
       [this] { try_apart(patient_nodes(), Special{}, &ClockTrials::who_follows_is_up_to_date); }},
  };
}

std::unique_ptr<Trials> clock_trials(Examination& shared) { return std::make_unique<ClockTrials>(shared); }

// The rule: if a majority of the clocks agree, the cluster's time is theirs. Else it goes on by itself.
void ClockTrials::most_clocks_set_the_time() {
  mend();
  const uint32_t first = tape_.choose(3);
  for (uint32_t round = 0; round < 3; ++round) {
    const uint32_t what = (first + round) % 3;
    if (what == 0) let_nobody_agree();
    if (what == 1) let_most_agree();
    if (what == 2) set_all_back();
    expect_one_time();
  }
}

// Time that is far ahead is corrected with an entry of the log, which may have to be written again.
void ClockTrials::expect_shift(int64_t least, int64_t most) {
  const auto is_right = [&] {
    const Host* first = serving();
    return first != nullptr && shift_ms(*first) >= least - kInexact && shift_ms(*first) <= most + kInexact;
  };
  if (!within(2 * limits::kExpiryRetry + 4 * profile_.election_timeout + 2s, is_right))
    fail("most clocks are ahead by " + std::to_string(least) + " to " + std::to_string(most) +
         " ms, and the cluster's time is ahead by " + std::to_string(shift_ms(*leader())) + " ms");
  pass(until_known());
}

int64_t ClockTrials::let_all_agree() {
  const int64_t place = new_place();
  for (Host* one : nodes_) one->set_wall_skew(place);
  expect_shift(place, place);
  return place;
}

void ClockTrials::perhaps_change_leader() {
  if (tape_.chance(600)) return;
  Host& first = *leader();
  const Term before = first.node().raft().term();
  first.crash(tape_.chance(500));
  (void)next_leader(before);
  first.start();
  wait_until_ready();
}

// No node knows which clock is right. So time neither jumps nor stands still.
void ClockTrials::let_nobody_agree() {
  const int64_t before = let_all_agree();
  int64_t skew = new_place();
  for (Host* one : nodes_) {
    one->set_wall_skew(skew);
    skew += kClocksApart + tape_.choose(2) * 20'000;
  }
  const Instant since = events_.now();
  perhaps_change_leader();
  pass(tape_.between(1500ms, 3s));
  if (const int64_t after = shift_ms(*leader()); std::abs(after - before) > kInexact)
    fail("no majority of the clocks agrees for " + said(events_.now() - since) +
         ", and the cluster's time, which was ahead by " + std::to_string(before) + " ms, is now ahead by " +
         std::to_string(after) + " ms");
}

void ClockTrials::let_most_agree() {
  (void)let_all_agree();
  const int64_t place = new_place();
  const size_t majority = quorum::majority(nodes_.size());
  const size_t agree = majority + tape_.choose(static_cast<uint32_t>(nodes_.size() - majority + 1));
  std::vector<Host*> left = nodes_;
  int64_t least = place + kClocksNear;
  int64_t most = place;
  while (!left.empty()) {
    const auto at = left.begin() + tape_.choose(static_cast<uint32_t>(left.size()));
    const bool agrees = nodes_.size() - left.size() < agree;
    const int64_t by = tape_.chance(400) ? kClocksNear : tape_.choose(static_cast<uint32_t>(kClocksNear));
    const int64_t skew = agrees ? place + by : new_place();
    (*at)->set_wall_skew(skew);
    if (agrees) least = std::min(least, skew);
    if (agrees) most = std::max(most, skew);
    left.erase(at);
  }
  perhaps_change_leader();
  expect_shift(least, most);
}

// If the cluster's time is a little ahead of all clocks, it waits for them. If it is far ahead, it is set
// back.
void ClockTrials::set_all_back() {
  const int64_t place = let_all_agree();
  const bool is_far = tape_.chance(400);
  const int64_t back = is_far ? limits::kWallCorrectionMinMs + 2'000 + tape_.choose(20'000)
                              : 1'000 + tape_.choose(limits::kWallCorrectionMinMs - 1'500);
  for (Host* one : nodes_) one->set_wall_skew(place - back);
  if (is_far) return expect_shift(place - back, place - back);
  const Instant since = events_.now();
  pass(tape_.between(1s, 3s));
  const int64_t waited = in_ms(events_.now() - since);
  const int64_t least = std::max(place - back, place - waited) - kInexact;
  const int64_t most = std::max(place - back, place - waited + in_ms(until_known())) + kInexact;
  const int64_t shift = shift_ms(*leader());
  if (shift < least || shift > most)
    fail("the cluster's time was " + std::to_string(back) + " ms ahead of all clocks " +
         std::to_string(waited) + " ms ago, and is ahead by " + std::to_string(shift - place + back) +
         " ms now");
}

// Each node knows the cluster's time, and whether its own clock is right.
void ClockTrials::expect_one_time() {
  for (const Host* one : nodes_) {
    expect_truth([&]() -> std::string {
      const Host* first = serving();
      return first == nullptr ? "nobody leads" : wrong_view(*one, *first);
    });
  }
}

std::string ClockTrials::wrong_view(const Host& one, const Host& first) const {
  const int64_t late = in_ms(until_known()) + kInexact;
  const Stamp known = one.node().cluster_stamp(one.clock());
  const Stamp truth = first.node().cluster_stamp(first.clock());
  if (std::abs(known.wall_ms - truth.wall_ms) > late || known.lease_ms > truth.lease_ms + 1 ||
      known.lease_ms < truth.lease_ms - late)
    return one.name() + " takes " + std::to_string(known.wall_ms) + " and " + std::to_string(known.lease_ms) +
           " for the cluster's time, which is " + std::to_string(truth.wall_ms) + " and " +
           std::to_string(truth.lease_ms);
  const int64_t ahead = one.wall_skew_ms() - shift_ms(first);
  if (std::abs(std::abs(ahead) - limits::kWallOffsetMaxMs) <= late) return {};
  for (const ComponentView& part : components_of(one.node(), one.clock())) {
    if (part.name != "clock") continue;
    const bool is_right = std::abs(ahead) < limits::kWallOffsetMaxMs;
    const auto seconds = static_cast<int64_t>(number_after(part.reason, "clock is "));
    const bool is_true =
        part.ok == is_right && part.allows_ready() &&
        (is_right || (std::abs(seconds - std::abs(ahead) / 1000) <= 1 + late / 1000 &&
                      part.reason.find(ahead > 0 ? "ahead of" : "behind") != std::string::npos));
    return is_true ? ""
                   : "the clock of " + one.name() + " is ahead by " + std::to_string(ahead) +
                         " ms, and it says: " + (part.ok ? "ok" : part.reason);
  }
  return one.name() + " says nothing of its clock";
}

// Also if something new is committed all the time, and one disk is slower than the others: its node lags a
// little, and always by as little. A node that doesn't know that answers 503.
void ClockTrials::who_follows_is_up_to_date() {
  constexpr uint32_t kWriters = 5;
  mend();
  const HostId first = leader()->id();
  Host& slow = host(one_of(others(first)));
  slow.set_disk_slowness(profile_.election_timeout / 16);
  const Instant end = events_.now() + 7 * profile_.election_timeout / 2;
  constexpr uint32_t kLooksMax = 20;  // a third of an election timeout
  std::map<const Host*, uint32_t> in_doubt;
  for (uint32_t i = 0; events_.now() < end; ++i) {
    const uint32_t hand = 1 + i % kWriters;
    if (!is_under_way(hand)) begin(hand, put(first, "steady" + std::to_string(hand), "x"));
    pass(profile_.election_timeout / 60);
    for (const Host* one : nodes_) {
      if (!one->is_up()) throw GiveUp{};  // it has fetched the whole state
      uint32_t& looks = in_doubt[one];
      looks = one->node().vouches(one->clock()) ? 0 : looks + 1;
      if (looks > kLooksMax)
        fail(one->name() + " does not know any more how far the cluster is, " +
             said(profile_.election_timeout * 7 / 2 - (end - events_.now())) +
             " after others began to write without a pause");
    }
  }
  for (uint32_t hand = 1; hand <= kWriters; ++hand) expect_written(finish(hand), "one of many writes");
  slow.set_disk_slowness(Duration{0});
  expect_one_state();
}

}  // namespace patronus::sim
