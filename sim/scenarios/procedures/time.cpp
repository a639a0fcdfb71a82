// Trials about the cluster's time, by which sessions, leases and keys expire.
#include <algorithm>

#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class TimeTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void time_goes_on();
  int64_t committed_lease_ms();
  void change_leader();
  // Lets time pass, and returns how much of it had a leader.
  Duration pass_led(Duration time);
  Duration wait_for_leader();
};

}  // namespace

std::vector<Trials::Trial> TimeTrials::all() {
  return {{"time goes on", nodes_.size() >= 3, [this] { time_goes_on(); }}};
}

std::unique_ptr<Trials> time_trials(Examination& shared) { return std::make_unique<TimeTrials>(shared); }

int64_t TimeTrials::committed_lease_ms() {
  expect_written(ask(put(leader()->id(), "clock", "tick")), "a write");
  return leader()->node().store().base().stamp.lease_ms;
}

Duration TimeTrials::pass_led(Duration time) {
  constexpr Duration kLook = 2ms;
  Duration led{};
  for (const Instant end = events_.now() + time; events_.now() < end;) {
    pass(kLook);
    for (const Host* one : nodes_) {
      if (!one->is_up() || !one->node().raft().is_leader()) continue;
      led += kLook;
      break;
    }
  }
  return led;
}

Duration TimeTrials::wait_for_leader() {
  const auto leads = [](const Host* one) { return one->is_up() && one->node().raft().is_leader(); };
  Duration led{};
  for (int i = 0; i < 3'000 && std::none_of(nodes_.begin(), nodes_.end(), leads); ++i) led += pass_led(10ms);
  return led;
}

void TimeTrials::change_leader() {
  Host* one = leader();
  switch (tape_.choose(4)) {
    case 0:
      break;
    case 1:
      one->crash(true);
      break;
    case 2:
      one->crash(false);
      break;
    default:
      (void)ask({one->id(), "POST", "/api/v1/admin/force-election", admin_.token, "", ""});
  }
}

// While there is a leader, the cluster's time is as fast as clocks are, also across changes of the leader and
// without writes. Otherwise sessions would live too long or end early.
void TimeTrials::time_goes_on() {
  for (int round = 0; round < 3; ++round) {
    const int64_t before = committed_lease_ms();
    Duration led = pass_led(tape_.between(500ms, 4s));
    const Instant changed = events_.now();
    change_leader();
    led += events_.now() - changed;
    led += wait_for_leader();
    led += pass_led(tape_.between(0ms, 1s));
    (void)wait_for_leader();
    const int64_t after = committed_lease_ms();
    // A new leader knows the time of the last heartbeat that it got.
    const Duration lost = 3 * profile_.heartbeat_interval + 4 * profile_.latency_max + 100ms;
    const Duration least = led - led / 1'000'000 * profile_.clock_rate_ppm - lost;
    if (after - before < in_ms(least))
      fail("the cluster's time goes on by " + std::to_string(after - before) +
           " ms while somebody leads for " + std::to_string(in_ms(led)) + " ms");
    for (Host* one : nodes_) one->start();
    wait_until_ready();
  }
}

}  // namespace patronus::sim
