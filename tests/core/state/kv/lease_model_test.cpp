// Leases and locks, compared with a plain model: what ends with a lease and when, who gets a lock, and who
// may write with it.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test::lease_model_test {
namespace {

constexpr const char* kLocks[] = {"locks/a", "locks/a/b"};

struct Model {
  struct Lease {
    int64_t ttl_ms = 0;
    int64_t end_ms = 0;
    bool came_with_lock = false;  // then it ends with the lock, unless it has keys
  };
  struct Place {
    std::string lock;
    uint64_t token = 0;
    uint64_t lease = 0;
    int64_t end_ms = 0;  // 0: its client holds the lock
  };

  void advance_to(const Stamp& stamp) {
    now = stamp;
    std::erase_if(leases, [&](const auto& entry) { return entry.second.end_ms <= now.lease_ms; });
    std::erase_if(places,
                  [&](const Place& waiter) { return waiter.end_ms != 0 && waiter.end_ms <= now.lease_ms; });
    drop_orphans();
  }
  void drop_orphans() {
    std::erase_if(keys,
                  [&](const auto& entry) { return entry.second != 0 && !leases.contains(entry.second); });
    std::erase_if(places, [&](const Place& waiter) { return !leases.contains(waiter.lease); });
  }
  auto first(const std::string& lock) { return std::ranges::find(places, lock, &Place::lock); }
  uint64_t holder(const std::string& lock) {
    return first(lock) != places.end() && first(lock)->end_ms == 0 ? first(lock)->token : 0;
  }

  WriteResult run(const GrantLeaseOp& op) {
    if (leases.contains(op.id.value)) return refused(Outcome::kExists);
    leases[op.id.value] = {op.ttl_ms, now.lease_ms + op.ttl_ms};
    return done(to_hex(op.id.value));
  }
  WriteResult run(const RenewLeaseOp& op) {
    if (!leases.contains(op.id.value)) return refused(Outcome::kNoSuchLease);
    leases[op.id.value].end_ms = now.lease_ms + leases[op.id.value].ttl_ms;
    return done(to_hex(op.id.value));
  }
  WriteResult run(const EndLeaseOp& op) {
    if (leases.erase(op.id.value) == 0) return refused(Outcome::kNoSuchLease);
    drop_orphans();
    return done(to_hex(op.id.value));
  }
  WriteResult run(const AcquireLockOp& op) {
    const uint64_t id = op.lease.value;
    if (!leases.contains(id) && op.ttl_ms == 0) return refused(Outcome::kNoSuchLease);
    auto own = std::ranges::find_if(
        places, [&](const Place& waiter) { return waiter.lock == op.lock && waiter.lease == id; });
    const bool is_first = own == first(op.lock);  // also if the queue is empty
    if (!is_first && !op.waits) {
      if (own != places.end()) places.erase(own);
      return refused(Outcome::kLockHeld);
    }
    if (own == places.end()) {
      last_token = std::max(last_token + 1, static_cast<uint64_t>(now.wall_ms));
      own = places.insert(own, {op.lock, last_token, id});
    }
    Lease& lease = leases.try_emplace(id, Lease{op.ttl_ms, 0, true}).first->second;
    lease.end_ms = now.lease_ms + (is_first ? lease.ttl_ms : std::max(lease.ttl_ms, limits::kLockPlaceMs));
    own->end_ms = is_first ? 0 : now.lease_ms + limits::kLockPlaceMs;
    WriteResult result = done(to_hex(id), own->token);
    result.succeeded = is_first;
    return result;
  }
  WriteResult run(const ReleaseLockOp& op) {
    const auto position = std::ranges::find(places, op.token.value, &Place::token);
    if (position == places.end() || position->lock != op.lock ||
        (op.lease && position->lease != op.lease.value) || (op.only_place && position->end_ms == 0))
      return refused(Outcome::kLockLost);
    const uint64_t lease = position->lease;
    places.erase(position);
    const bool is_used = std::ranges::count(places, lease, &Place::lease) > 0 ||
                         std::ranges::any_of(keys, [&](const auto& entry) { return entry.second == lease; });
    if (leases[lease].came_with_lock && !is_used) leases.erase(lease);
    return {};
  }
  // Token 0 asks that nobody holds the lock.
  Outcome put(const std::string& key, LeaseId lease, const std::string& lock, uint64_t token) {
    if (holder(lock) != token) return Outcome::kLockLost;
    if (lease && !leases.contains(lease.value)) return Outcome::kNoSuchLease;
    keys[key] = lease.value;
    return Outcome::kOk;
  }

  Stamp now;
  std::map<uint64_t, Lease> leases;
  std::vector<Place> places;             // the queues of all locks, in order of arrival
  std::map<std::string, uint64_t> keys;  // with their lease; 0: none
  uint64_t last_token = 0;
};

LeaseId any_lease(Dice& dice) { return LeaseId{1 + dice.below(4)}; }

// Mostly that of a place in a queue, sometimes an old one or 0.
uint64_t any_token(Dice& dice, const Model& model) {
  if (!model.places.empty() && dice.percent(70)) return model.places[dice.below(model.places.size())].token;
  return dice.percent(50) ? 0 : model.last_token - std::min(model.last_token, dice.below(3));
}

LeaseOp any_op(Dice& dice, const Model& model, const std::string& lock) {
  const auto ttl_ms = static_cast<int64_t>(2'000 * (1 + dice.below(5)));
  const LeaseId lease = any_lease(dice);
  const uint64_t kind = dice.below(10);
  if (kind == 0) return GrantLeaseOp{lease, ttl_ms};
  if (kind == 1) return RenewLeaseOp{lease};
  if (kind == 2) return EndLeaseOp{lease};
  if (kind > 4) return AcquireLockOp{lock, lease, dice.percent(60) ? ttl_ms : 0, dice.percent(70)};
  const FencingToken token{any_token(dice, model)};
  return ReleaseLockOp{lock, token, dice.percent(30) ? lease : LeaseId{}, dice.percent(30)};
}

void compare(Model& model, const Store& store) {
  for (uint64_t id = 1; id <= 4; ++id) {
    const std::optional<LeaseView> found = store.leases().lease(LeaseId{id});
    require(found.has_value() == model.leases.contains(id), "the same leases exist");
    require(!found || (found->expires_lease_ms == model.leases[id].end_ms &&
                       found->ttl_ms == model.leases[id].ttl_ms),
            "a lease ends at the same time");
    const std::string key = std::to_string(id);
    require((store.get("keys", key).has_value()) == model.keys.contains(key), "the same keys exist");
  }
  for (const char* lock : kLocks)
    require(store.leases().holder(lock).value == model.holder(lock), "a lock has the same holder");
  for (const Model::Place& waiter : model.places)
    require(store.leases().may_take(waiter.lock, FencingToken{waiter.token}) ==
                (&waiter == &*model.first(waiter.lock)),
            "only the first in the queue may take the lock");
  size_t places = 0;
  for (const LockView& lock : store.leases().locks("locks", "", 10))
    places += lock.waiting + (lock.token ? 1 : 0);
  require(places == model.places.size(), "the same number of clients hold a lock or wait");
}

void run_history(uint64_t seed) {
  Dice dice(seed);
  RestartedState state;
  Model model;
  for (int i = 0; i < 40; ++i) {
    state.pass(dice.pause_ms(2));
    if (dice.percent(5)) state.now.wall_ms -= 3'600'000;
    model.advance_to(state.now);
    const std::string lock = kLocks[dice.percent(20) ? 1 : 0];
    if (dice.percent(25)) {
      const Compare fence{lock, CompareTarget::kLock, CompareRelation::kEqual, any_token(dice, model), {}};
      BatchStep put{StepKind::kPut, std::to_string(1 + dice.below(4)), Blob("v"), ""};
      if (dice.percent(50)) put.lease = any_lease(dice);
      require(state.write(BatchOp{"keys", {fence}, {put}, {}}).outcome ==
                  model.put(put.key, put.lease, lock, fence.number),
              "only the holder writes with a lock");
    } else {
      const LeaseOp op = any_op(dice, model, lock);
      WriteResult expected = std::visit([&](const auto& alternative) { return model.run(alternative); }, op);
      expected.revision = state.store.applied().next();
      require(state.write(op) == expected, "the result is the model's");
    }
    if (dice.percent(4)) state.restart();
    compare(model, state.store);
  }
}

RC_GTEST_PROP(LeaseModel, EveryWriteDoesWhatTheModelDoes, (uint64_t seed)) { run_history(seed); }

TEST(LeaseModel, NoticesTheMutants) {
  for (const std::string_view mutant :
       {"kForgetRenewal", "kLastWaiterFirst", "kWriteBeforeTaking", "kSkipWaiter", "kGrantHeldLock",
        "kKeepPlaces", "kReleaseForOthers", "kTokensByClock", "kNoFencing", "kKeepKeysOfLeases"})
    EXPECT_TRUE(fails_with(mutant, run_history)) << mutant;
}

// A cluster is lost twice. Each time it continues from a state that lacks the latest tokens, with a clock
// that is behind.
bool tokens_grow_across_losses() {
  uint64_t highest = 0;
  for (uint64_t losses = 0; losses < 3; ++losses) {
    RestartedState state;
    for (uint64_t i = 1; i <= losses; ++i) state.configure({RestartedState::kWriter}, {{1 + i, 0}});
    state.now.wall_ms -= static_cast<int64_t>(10'000 * losses);
    for (uint64_t lease = 1; lease <= 3; ++lease) {
      const uint64_t token =
          state.write(LeaseOp{AcquireLockOp{kLocks[0], LeaseId{lease}, 1'000, true}}).number;
      if (token <= std::exchange(highest, token)) return false;
    }
  }
  return true;
}

TEST(LeaseModel, FencingTokensGrowAcrossSeveralLostClusters) {
  EXPECT_TRUE(tokens_grow_across_losses());
  const MutantGuard guard("kRepeatLostTokens");
  EXPECT_FALSE(tokens_grow_across_losses());
}

}  // namespace
}  // namespace patronus::test::lease_model_test
