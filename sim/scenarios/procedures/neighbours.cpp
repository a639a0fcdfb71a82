// A greedy application beside a quiet one, on machines so slow that small collections are much work.
#include <algorithm>
#include <functional>
#include <list>
#include <memory>
#include <ranges>
#include <string>
#include <vector>

#include "io/base/json/members.h"
#include "sim/checkers/memory_checker.h"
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
             [this] { try_apart(slow_profile(), {}, &NeighbourTrials::flood); }},
            {"no duty waits for a load to pause", true,
             [this] { try_apart(tight_profile(), {}, &NeighbourTrials::endless_load); }},
            {"waiting writes don't starve a long write", true,
             [this] { try_apart(crowded_profile(), {}, &NeighbourTrials::crowd_long_write); }}};
  }

 private:
  [[nodiscard]] Profile slow_profile() const;
  [[nodiscard]] Profile tight_profile() const;
  [[nodiscard]] Profile crowded_profile() const;
  void connect(const std::function<HostId()>& node);
  void flood();
  void endless_load();
  void crowd_long_write();
  // Meanwhile the clients repeat the command.
  void wait_under_load(const model::Words& command, const std::string& what,
                       const std::function<bool()>& holds);
  // The first `count` clients send it.
  void say(const model::Words& command, int count);
  [[nodiscard]] int answered();
  void wait_for(int count) {
    world().wait_until("greedy clients are not answered", 20s, [&] { return answered() >= count; });
  }
  [[nodiscard]] Work longest_turn();

  std::list<Talk> greedy_;
  MemoryChecker memory_{profile_};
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

Profile NeighbourTrials::tight_profile() const {
  Profile profile = slow_profile();
  profile.checkpoint_pace.piece_rows = 4;
  profile.log_retention.tail_entries = 10;
  const auto set = [&](Ceiling which, size_t limit) { profile.ceilings[static_cast<size_t>(which)] = limit; };
  set(Ceiling::kBacklogBytes, 20'000);
  set(Ceiling::kCachedLogBytes, 1'000);
  set(Ceiling::kUnappliedBytes, 500);
  set(Ceiling::kAppendBytes, 500);
  set(Ceiling::kDeletedAtOnce, 1);
  return profile;
}

Profile NeighbourTrials::crowded_profile() const {
  Profile profile = slow_profile();
  profile.ceilings = {};
  const auto set = [&](Ceiling which, size_t limit) { profile.ceilings[static_cast<size_t>(which)] = limit; };
  set(Ceiling::kPendingBytes, 4'000);
  set(Ceiling::kUnitBytes, 1'000);
  set(Ceiling::kLongStepWork, 200);
  return profile;
}

void NeighbourTrials::say(const model::Words& command, int count) {
  for (Talk& talk : greedy_) {
    talk.heard().clear();
    if (count-- > 0) talk.say(encode_redis({command}));
  }
}

int NeighbourTrials::answered() {
  int count = 0;
  for (Talk& talk : greedy_) {
    if (talk.heard().starts_with('-')) fail("a greedy client gets " + talk.heard());
    count += talk.heard().ends_with('\n') ? 1 : 0;
  }
  return count;
}

Work NeighbourTrials::longest_turn() {
  Work longest = 0;
  for (Host* node : nodes_) longest = std::max(longest, node->take_longest_turn());
  return longest;
}

void NeighbourTrials::connect(const std::function<HostId()>& node) {
  const HttpAnswer made = insist(ask_as_admin(any(), "POST", "/api/v1/tokens",
                                              R"({"name":"g","role":"operator","redis_namespace":"g"})"),
                                 201, "a token");
  const std::string login = encode_redis({{"AUTH", json::text_of(read(made), "token")}});
  for (int i = 0; i < kGreedyClients; ++i)
    greedy_.emplace_back(*world().examination().hands.back(), node(), login, ListenPort::kRedis);
  wait_for(kGreedyClients);
  model::Words fill{"SADD", "all"};
  for (int i = 0; i < kGreedyMembers; ++i) fill.push_back(std::to_string(i));
  say(fill, 1);
  wait_for(1);
}

void NeighbourTrials::flood() {
  const HostId favourite = any();
  connect([&] { return tape_.chance(300) ? any() : favourite; });
  const model::Words write{"SUNIONSTORE", "copy", "all"};
  say(write, 1);
  wait_for(1);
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

void NeighbourTrials::wait_under_load(const model::Words& command, const std::string& what,
                                      const std::function<bool()>& holds) {
  world().wait_until(what + " under load", 20s, [&] {
    (void)answered();
    for (Talk& talk : greedy_) {
      if (!talk.heard().ends_with('\n')) continue;
      talk.heard().clear();
      talk.say(encode_redis({command}));
    }
    for (const Host* node : nodes_) {
      if (node->is_up()) memory_.after_step(*node);
    }
    return holds();
  });
}

void NeighbourTrials::endless_load() {
  Host& first = *leader();
  Host& other = host(others(first.id()).front());
  const Store& state = first.node().store();
  connect([&] { return first.id(); });
  const HttpAnswer lease =
      insist(ask_as_admin(first.id(), "POST", "/api/v1/leases", R"({"ttl_seconds":2})"), 201, "a lease");
  for (const std::string key : {"a", "b", "c"})
    expect_written(ask(put(first.id(), key + "?lease=" + json::text_of(read(lease), "id"), "v")),
                   "a leased key");
  const model::Words heavy{"SUNIONSTORE", "copy", "all"};
  say(heavy, kGreedyClients);
  wait_under_load(heavy, "the keys of a lease stay", [&] { return state.kv().count("exam") == 0; });
  const Index checkpointed = first.node().checkpoint_applied();
  wait_under_load(heavy, "the log isn't compacted",
                  [&] { return first.node().raft().log().stored_base() > checkpointed; });

  // The leader goes on without a follower whose checkpoints are slow.
  const auto match = [&] {
    return std::get<Leader>(first.node().raft().role()).peers.at(other.name()).progress.match();
  };
  other.set_disk_slowness(100ms);
  const Index slow_from = state.applied();
  wait_under_load(heavy, "a slow follower slows the cluster",
                  [&] { return state.applied().value > slow_from.value + 60; });
  // It may have a whole window of appends, but then applies them before it acknowledges more.
  wait_under_load(heavy, "a slow follower takes entries that it can't apply",
                  [&] { return match().value < other.node().store().applied().value + 10; });
  other.set_disk_slowness({});

  const model::Words light{"INCR", "n"};
  other.crash(false);
  const Index gone_at = first.node().raft().log().last_index();
  wait_under_load(light, "the log stays in memory",
                  [&] { return first.node().raft().log().base_index() > gone_at; });
  other.start();
  const Index back_at = state.applied();
  wait_under_load(light, "a node doesn't catch up",
                  [&] { return other.is_up() && other.node().store().applied() > back_at; });
  expect_that(first.log_reads() > 0 && other.installs() == 0, "a node doesn't catch up from the log on disk");
  wait_for(kGreedyClients);
}

void NeighbourTrials::crowd_long_write() {
  Host& first = *leader();
  const Store& state = first.node().store();
  connect([&] { return first.id(); });
  model::Words many{"MSET"};
  for (int i = 0; i < 2 * kGreedyMembers; ++i) many.insert(many.end(), {std::to_string(i), "v"});
  say(many, 1);
  world().wait_until("a long write doesn't begin", 20s, [&] { return state.kv().is_held("g"); });
  for (Talk& talk : greedy_ | std::views::drop(1))
    talk.say(encode_redis({{"SET", "k", std::string(300, 'v')}}));
  world().wait_until("a long write doesn't finish while writes wait for it", 20s,
                     [&] { return greedy_.front().heard() == "+OK\r\n"; });
  world().wait_until("writes that have waited for a long write get no reply", 20s, [&] {
    return std::ranges::all_of(greedy_, [](Talk& talk) { return talk.heard().ends_with('\n'); });
  });
}

}  // namespace

std::unique_ptr<Trials> neighbour_trials(Examination& shared) {
  return std::make_unique<NeighbourTrials>(shared);
}

}  // namespace patronus::sim
