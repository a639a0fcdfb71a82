// A greedy application beside a quiet one, on machines so slow that small collections are much work.
#include <algorithm>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "io/base/json/members.h"
#include "sim/scenarios/procedures/apart.h"
#include "sim/workload/wire.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr int kGreedyClients = 40;
constexpr int kGreedyMembers = 200;

class NeighbourTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override {
    return {{"a greedy application delays no other", true,
             [this] { try_apart(slow_profile(), {}, &NeighbourTrials::flood); }}};
  }

 private:
  [[nodiscard]] Profile slow_profile() const;
  void flood();
  // The first `count` clients send it.
  void say(const model::Words& command, int count);
  [[nodiscard]] int answered();
  void wait_for(int count) {
    world().wait_until("greedy clients are not answered", 20s, [&] { return answered() >= count; });
  }
  [[nodiscard]] Work longest_turn();

  std::list<Talk> greedy_;
};

Profile NeighbourTrials::slow_profile() const {
  Profile profile = calm_profile(3);
  profile.election_timeout = 1s;
  profile.heartbeat_interval = 100ms;
  profile.request_timeout = 10s;
  profile.work_time = 1us;
  profile.log_retention = {};
  profile.checkpoint_pace = {};
  profile.ceilings = {};
  profile.ceilings[static_cast<size_t>(Ceiling::kTurnWork)] = 2'000;
  profile.ceilings[static_cast<size_t>(Ceiling::kAdmittedWork)] = 3 * limits::kRedisSecondAllowance / 2;
  return profile;
}

void NeighbourTrials::say(const model::Words& command, int count) {
  for (Talk& one : greedy_) {
    one.heard().clear();
    if (count-- > 0) one.say(encode_redis({command}));
  }
}

int NeighbourTrials::answered() {
  int count = 0;
  for (Talk& one : greedy_) {
    if (one.heard().starts_with('-')) fail("a greedy client gets " + one.heard());
    count += one.heard().ends_with('\n') ? 1 : 0;
  }
  return count;
}

Work NeighbourTrials::longest_turn() {
  Work longest = 0;
  for (Host* one : nodes_) longest = std::max(longest, one->take_longest_turn());
  return longest;
}

void NeighbourTrials::flood() {
  const HttpAnswer made = insist(ask_as_admin(any(), "POST", "/api/v1/tokens",
                                              R"({"name":"g","role":"operator","redis_namespace":"g"})"),
                                 201, "a token");
  const std::string login = encode_redis({{"AUTH", json::text_of(read(made), "token")}});
  const HostId favourite = any();
  for (int i = 0; i < kGreedyClients; ++i)
    greedy_.emplace_back(*world().examination().hands.back(), tape_.chance(300) ? any() : favourite, login,
                         ListenPort::kRedis);
  wait_for(kGreedyClients);
  model::Words fill{"SADD", "all"};
  for (int i = 0; i < kGreedyMembers; ++i) fill.push_back(std::to_string(i));
  const model::Words write{"SUNIONSTORE", "copy", "all"};
  for (const model::Words& command : {fill, write}) {
    say(command, 1);
    wait_for(1);
  }
  const Work alone = longest_turn();
  calm_down();

  say(write, kGreedyClients);
  wait_for(1);
  expect_written(ask(put(any(), "quiet", "1")), "a write beside a flood");
  expect_that(answered() <= kGreedyClients / 2,
              "a quiet client waits for " + std::to_string(answered()) + " greedy writes");
  wait_for(kGreedyClients);

  say({"SINTERCARD", "5", "all", "copy", "all", "copy", "all"}, kGreedyClients);
  expect(ask(get(favourite, "/api/v1/state/exam/quiet")), 200, "a read beside a flood");
  wait_for(kGreedyClients);
  const Work longest = longest_turn();
  expect_that(longest <= 4 * alone, "a turn takes " + std::to_string(longest) +
                                        " steps, and one with the largest command " + std::to_string(alone));
  expect_that(!is_upset(), "a flood causes an election");
}

}  // namespace

std::unique_ptr<Trials> neighbour_trials(Examination& shared) {
  return std::make_unique<NeighbourTrials>(shared);
}

}  // namespace patronus::sim
