// Sessions that end, and what the leader proposes to keep them up to date.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/node/upkeep.h"
#include "core/state/store.h"
#include "tests/core/node/lone_node.h"
#include "tests/core/state/accounts_world.h"
#include "tests/mutant_guard.h"

namespace patronus::test::session_keeper_test {
namespace {

using namespace accounts_world;

Command write_of(const std::string& session, const std::string& user, UserRole role, uint64_t sequence) {
  Command command;
  command.origin = {Incarnation{7}, sequence, 1};
  command.authority = Authority{session, user, role};
  command.op = PutOp{"app", "k", Blob(std::string("v")), "", {}};
  return command;
}

// Scenarios 37 and 39: a write that a lagging node accepted is refused when it is applied, on every node.
Outcome write_after(AccountOp between, UserRole role) {
  Store store;
  uint64_t index = 0;
  const auto apply = [&](EntryKind kind, std::string payload) {
    return store.apply(Entry{Index{++index}, Term{1}, kind, {1, 1}, Blob(std::move(payload))}).result;
  };
  Configuration configuration;
  configuration.cluster_id.words = {1, 1};
  configuration.members = {{"n", Incarnation{7}, "", "", MemberState::kVoter}};
  (void)apply(EntryKind::kConfiguration, encode_configuration(configuration));
  uint64_t sequence = 0;
  const auto account = [&](AccountOp op) {
    Command command;
    command.origin = {Incarnation{7}, ++sequence, 1};
    command.op = std::move(op);
    EXPECT_EQ(apply(EntryKind::kCommand, encode_command(command)).outcome, Outcome::kOk);
  };
  account(CreateUserOp{"root", "root@example.org", "", UserRole::kAdmin, "p", true});
  account(CreateUserOp{"u", "u@example.org", "", UserRole::kOperator, "p", false});
  account(OpenSessionOp{"s", "u", 1, kMinute, kMinute, "", ""});
  account(std::move(between));
  const WriteResult result = apply(EntryKind::kCommand, encode_command(write_of("s", "u", role, ++sequence)));
  EXPECT_EQ(store.get("app", "k").has_value(), result.outcome == Outcome::kOk);
  return result.outcome;
}
TEST(Scenario39, ARevokedSessionOrALoweredRoleDoesNotWrite) {
  const AccountOp nothing = TouchSessionsOp{};
  const AccountOp logout = EndSessionsOp{"", "s", ""};
  const AccountOp disable = UpdateUserOp{"u", {}, {}, {}, true, {}, {}};
  const AccountOp lower = UpdateUserOp{"u", {}, {}, UserRole::kViewer, {}, {}, {}};
  const AccountOp remove = DeleteUserOp{"u", {}};
  EXPECT_EQ(write_after(nothing, UserRole::kOperator), Outcome::kOk);
  EXPECT_EQ(write_after(nothing, UserRole::kAdmin), Outcome::kForbidden);
  EXPECT_EQ(write_after(logout, UserRole::kOperator), Outcome::kUnauthorized);
  EXPECT_EQ(write_after(disable, UserRole::kOperator), Outcome::kUnauthorized);
  EXPECT_EQ(write_after(remove, UserRole::kOperator), Outcome::kUnauthorized);
  EXPECT_EQ(write_after(lower, UserRole::kOperator), Outcome::kForbidden);
  const MutantGuard guard("kNoCheckAtApply");
  EXPECT_EQ(write_after(logout, UserRole::kOperator), Outcome::kOk);
}

// A program has a token instead of a session.
TEST(Scenario39, ARevokedOrExpiredTokenDoesNotWrite) {
  Store store;
  const Configuration first{{{1, 2}}, {{"a", Incarnation{1}, "a:1", "a:2", MemberState::kVoter}}};
  (void)store.apply({Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(first))});
  uint64_t sequence = 0;
  const auto apply = [&](WriteOp op, std::optional<Authority> authority, int64_t wall_ms) {
    Command command;
    command.origin = {Incarnation{1}, ++sequence, sequence};
    command.op = std::move(op);
    command.authority = std::move(authority);
    return store
        .apply({store.applied().next(),
                Term{1},
                EntryKind::kCommand,
                {0, wall_ms},
                Blob(encode_command(command))})
        .result.outcome;
  };
  const auto write = [&](UserRole role, int64_t wall_ms) {
    return apply(PutOp{"app", "k", Blob(std::string("v")), "", {}}, Authority{"", "token-1", role}, wall_ms);
  };
  const auto change = [&](BatchStep step) {
    return apply(BatchOp{std::string(kApiTokenNamespace), {}, {std::move(step)}, std::nullopt}, std::nullopt,
                 1'000);
  };
  EXPECT_EQ(write(UserRole::kOperator, 1'000), Outcome::kUnauthorized);
  const ApiToken token{"bot", UserRole::kOperator, {"app"}, 1'000, 5'000, "u"};
  EXPECT_EQ(decode_api_token(encode(token)), token);
  EXPECT_EQ(change({StepKind::kPut, "token-1", Blob(encode(token)), ""}), Outcome::kOk);
  EXPECT_EQ(write(UserRole::kOperator, 2'000), Outcome::kOk);
  EXPECT_EQ(write(UserRole::kAdmin, 2'000), Outcome::kForbidden);
  EXPECT_EQ(write(UserRole::kOperator, 5'000), Outcome::kUnauthorized) << "it has expired";
  EXPECT_EQ(write(UserRole::kOperator, 4'000), Outcome::kOk);
  EXPECT_EQ(change({StepKind::kDelete, "token-1", Blob(), ""}), Outcome::kOk);
  EXPECT_EQ(write(UserRole::kOperator, 4'000), Outcome::kUnauthorized);
}

// Scenario 40: tokens signed before a rotation stay valid. A retired key is removed once all tokens that it
// signed have expired.
TEST(Scenario40, ARetiredKeyStaysAsLongAsWhatItSigned) {
  World world;
  EXPECT_EQ(world.apply(AddSigningKeyOp{"k1", "p", "w", ""}).outcome, Outcome::kOk);
  EXPECT_EQ(world.apply(AddSigningKeyOp{"rival", "p", "w", ""}).outcome, Outcome::kPreconditionFailed);
  world.pass(kMinute);
  EXPECT_EQ(world.apply(AddSigningKeyOp{"k2", "p", "w", "k1"}).outcome, Outcome::kOk);
  EXPECT_EQ(world.accounts.active_key()->id, "k2");
  EXPECT_NE(world.accounts.key("k1"), nullptr);
  world.pass(31 * kMinute);
  EXPECT_EQ(world.apply(AddSigningKeyOp{"k3", "p", "w", "k2"}).outcome, Outcome::kOk);
  EXPECT_EQ(world.accounts.key("k1"), nullptr);
  EXPECT_NE(world.accounts.key("k2"), nullptr);
}

TEST(SessionKeeper, TouchesAreBatchedAndNotRepeated) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  SessionKeeper keeper;
  keeper.touch(*world.accounts.session_view("s"), world.now.lease_ms);
  EXPECT_FALSE(keeper.take_touches(Instant{}));
  world.pass(2 * kMinute);
  keeper.touch(*world.accounts.session_view("s"), world.now.lease_ms);
  keeper.touch(*world.accounts.session_view("s"), world.now.lease_ms);
  const auto touches = keeper.take_touches(Instant{});
  ASSERT_TRUE(touches);
  EXPECT_EQ(touches->ids, std::vector<std::string>{"s"});
  keeper.touch(*world.accounts.session_view("s"), world.now.lease_ms);
  EXPECT_FALSE(keeper.take_touches(Instant{} + limits::kTouchInterval / 2));
  EXPECT_EQ(keeper.deadline(), Instant{} + limits::kTouchInterval);
}

TEST(SessionKeeper, AnExpiryIsProposedWhenItsTimeComesAndNotAtEveryStep) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  SessionKeeper keeper;
  const Now at{Instant{1'000'000'000}, WallTime{}};
  EXPECT_FALSE(keeper.expiry_is_due(world.accounts.next_expiry(), world.now.lease_ms, at));
  EXPECT_EQ(keeper.deadline(), at.mono + std::chrono::minutes(30));
  Stamp later = world.now;
  later.lease_ms += 30 * kMinute;
  EXPECT_TRUE(keeper.expiry_is_due(world.accounts.next_expiry(), later.lease_ms, at));
  EXPECT_FALSE(keeper.expiry_is_due(world.accounts.next_expiry(), later.lease_ms, at));
  const Now again{at.mono + limits::kExpiryRetry, WallTime{}};
  EXPECT_TRUE(keeper.expiry_is_due(world.accounts.next_expiry(), later.lease_ms, again));
}

TEST(SessionKeeper, ProposesAgainSoonIfOneEntryCantEndAll) {
  World world;
  world.create("a");
  world.create("b");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  world.pass(1);
  EXPECT_EQ(world.open("t", "b"), Outcome::kOk);
  SessionKeeper keeper;
  const Now at{Instant{1'000'000'000}, WallTime{}};
  world.pass(600 * kMinute);
  EXPECT_TRUE(keeper.expiry_is_due(world.accounts.next_expiry(), world.now.lease_ms, at));
  EXPECT_FALSE(keeper.expiry_is_due(world.accounts.next_expiry(), world.now.lease_ms, at))
      << "it is under way";
  EXPECT_EQ(world.apply(EndSessionsOp{"", "s", ""}).outcome, Outcome::kOk);  // as many as one entry may end
  EXPECT_FALSE(keeper.expiry_is_due(world.accounts.next_expiry(), world.now.lease_ms, at))
      << "not an entry for each";
  const Now soon{keeper.deadline(), WallTime{}};
  EXPECT_LE(soon.mono - at.mono, std::chrono::milliseconds(50));
  EXPECT_TRUE(keeper.expiry_is_due(world.accounts.next_expiry(), world.now.lease_ms, soon));
}

TEST(SessionKeeper, ALeaderEndsMoreSessionsThanOneEntryCanWithoutWaitingForARetry) {
  LoneNode node;
  for (size_t i = 0; i <= limits::kSessionsExpiredPerApplyMax; ++i) {
    const std::string user = std::to_string(i / limits::kSessionsPerUserMax);
    if (i % limits::kSessionsPerUserMax == 0)
      node.write(CreateUserOp{user, user + "@x", "", UserRole::kViewer, "p", false});
    node.write(OpenSessionOp{std::to_string(i), user, 1, 100, kMinute, "", ""});
  }
  EXPECT_GT((*node).store().accounts().session_count(), limits::kSessionsExpiredPerApplyMax);
  const Instant end = node.now().mono + limits::kExpiryRetry / 2;
  while (node.now().mono < end) node.pass(std::min((*node).deadline(), end) - node.now().mono);
  EXPECT_EQ((*node).store().accounts().session_count(), 0U);
}

}  // namespace
}  // namespace patronus::test::session_keeper_test
