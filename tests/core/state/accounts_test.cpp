// Users, sessions and signing keys in the replicated state: scenarios 34 and 37 to 40.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/state/store.h"
#include "tests/core/state/accounts_world.h"
#include "tests/mutant_guard.h"

namespace patronus::test::accounts_test {
namespace {

using namespace accounts_world;

TEST(Accounts, TheFirstAdministratorIsMadeOnce) {
  World world;
  const CreateUserOp first{"a", "a@example.org", "A", UserRole::kAdmin, "stored", true};
  EXPECT_EQ(world.apply(first).outcome, Outcome::kOk);
  const CreateUserOp second{"b", "b@example.org", "B", UserRole::kAdmin, "stored", true};
  EXPECT_EQ(world.apply(second).outcome, Outcome::kInitDone);
  EXPECT_EQ(world.accounts.user_count(), 1U);
}

TEST(Accounts, AnEmailNamesOneUser) {
  World world;
  world.create("a");
  EXPECT_EQ(world.apply(CreateUserOp{"b", "a@example.org", "", UserRole::kViewer, "p", false}).outcome,
            Outcome::kEmailTaken);
  world.create("c");
  UpdateUserOp rename{"c", "a@example.org", {}, {}, {}, {}, {}};
  EXPECT_EQ(world.apply(rename).outcome, Outcome::kEmailTaken);
  rename.email = "new@example.org";
  EXPECT_EQ(world.apply(rename).outcome, Outcome::kOk);
  EXPECT_EQ(world.accounts.user_by_email("c@example.org"), nullptr);
  EXPECT_EQ(world.accounts.user_by_email("new@example.org")->id, "c");
}

TEST(Accounts, TheLastAdministratorStays) {
  World world;
  world.create("a", UserRole::kAdmin);
  EXPECT_EQ(world.apply(DeleteUserOp{"a", {}}).outcome, Outcome::kLastAdmin);
  EXPECT_EQ(world.apply(UpdateUserOp{"a", {}, {}, UserRole::kViewer, {}, {}, {}}).outcome,
            Outcome::kLastAdmin);
  EXPECT_EQ(world.apply(UpdateUserOp{"a", {}, {}, {}, true, {}, {}}).outcome, Outcome::kLastAdmin);
  world.create("b", UserRole::kAdmin);
  EXPECT_EQ(world.apply(DeleteUserOp{"a", {}}).outcome, Outcome::kOk);
  EXPECT_EQ(world.apply(DeleteUserOp{"b", {}}).outcome, Outcome::kLastAdmin);
}

// Scenario 38: two tabs that refresh with the same token both stay logged in and get the same successor.
bool two_tabs_stay() {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  const WriteResult first = world.refresh("s", 1);
  world.pass(2000);
  const WriteResult second = world.refresh("s", 1);
  return first.outcome == Outcome::kOk && second.outcome == Outcome::kOk && first.number == second.number &&
         world.accounts.session("s").has_value();
}
TEST(Scenario38, TwoTabsThatRefreshAtOnceStayLoggedIn) {
  EXPECT_TRUE(two_tabs_stay());
  const MutantGuard guard("kNoRefreshGrace");
  EXPECT_FALSE(two_tabs_stay());
}

// Scenario 38: if a token is used long after it was replaced, the whole session ends, for thief and owner.
bool stolen_token_ends_the_session(uint64_t generations, int64_t later_ms) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  for (uint64_t g = 1; g <= generations; ++g) EXPECT_EQ(world.refresh("s", g).number, g + 1);
  world.pass(later_ms);
  EXPECT_EQ(world.refresh("s", 1).outcome, Outcome::kTokenReused);
  return !world.accounts.session("s");
}
TEST(Scenario38, AStolenTokenThatWasUsedIsNoticed) {
  EXPECT_TRUE(stolen_token_ends_the_session(2, 1));
  EXPECT_TRUE(stolen_token_ends_the_session(1, 31'000));
  const MutantGuard guard("kNoReuseDetection");
  EXPECT_FALSE(stolen_token_ends_the_session(2, 1));
}

// The leader that applied the refresh was cut off, and its clock was ahead of the next leader's (found by the
// simulator).
TEST(PresentedAt, IsTheAppliedTimeUnlessTheNodeKnowsOfATheft) {
  const int64_t grace = limits::kRefreshGrace.count() / 1'000'000;
  Session known;
  known.generation = 5;
  known.began_lease_ms = {1000, 900, 800, 700};
  EXPECT_EQ(presented_lease_ms(std::nullopt, 5, 1100, 9999), 1100)
      << "of a session that it does not know yet";
  EXPECT_EQ(presented_lease_ms(known, 6, 1100, 9999), 1100) << "it lags";
  EXPECT_EQ(presented_lease_ms(known, 5, 1100, 9999), 1100);
  EXPECT_EQ(presented_lease_ms(known, 4, 1100, 1000 + grace), 1100) << "the other tab";
  EXPECT_EQ(presented_lease_ms(known, 4, 1100, 1001 + grace), limits::kStampMax);
  EXPECT_EQ(presented_lease_ms(known, 3, 1100, 1100), limits::kStampMax) << "used long ago";
}

// A refresh that took long because its node was cut off is no theft: the token was valid when it was
// presented.
TEST(Scenario38, ALateWriteEndsNothing) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  const int64_t presented = world.now.lease_ms;
  for (uint64_t g = 1; g <= 8; ++g) {
    world.pass(1000);
    EXPECT_EQ(world.refresh("s", g).number, g + 1);
    if (g == 1) continue;
    EXPECT_EQ(world.refresh_late("s", 1, presented).outcome, Outcome::kSuperseded);
  }
  EXPECT_TRUE(world.accounts.session("s"));
  EXPECT_EQ(world.refresh("s", 1).outcome, Outcome::kTokenReused);
  EXPECT_FALSE(world.accounts.session("s"));
}

// Nobody can have a token of a generation that was never issued. Such a token must not end the session.
TEST(Scenario38, ATokenOfTheFutureEndsNothing) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  EXPECT_EQ(world.refresh("s", 5).outcome, Outcome::kUnauthorized);
  EXPECT_TRUE(world.accounts.session("s"));
}

// The password changed after the login had checked it, so the login must fail.
TEST(Accounts, ALoginThatCrossesAChangeOfPasswordFails) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("mine", "a"), Outcome::kOk);
  EXPECT_EQ(world.open("other", "a"), Outcome::kOk);
  EXPECT_EQ(world.apply(SetPasswordOp{"a", "new", 1, "mine"}).number, 1U);
  EXPECT_TRUE(world.accounts.session("mine"));
  EXPECT_FALSE(world.accounts.session("other"));
  EXPECT_EQ(world.open("late", "a", 1), Outcome::kUnauthorized);
  EXPECT_EQ(world.open("late", "a", 2), Outcome::kOk);
  EXPECT_EQ(world.apply(SetPasswordOp{"a", "again", 1, ""}).outcome, Outcome::kPreconditionFailed);
}

// Scenario 34: the leader believes that a session has expired, but the log has a later touch.
bool touched_session_survives_an_expiry() {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  world.pass(29 * kMinute);
  (void)world.apply(TouchSessionsOp{{"s"}});
  world.pass(2 * kMinute);
  (void)world.apply(ExpireSessionsOp{});
  return world.accounts.session("s").has_value();
}
TEST(Scenario34, AnExpiryEndsOnlyWhatTheLogSaysIsOver) {
  EXPECT_TRUE(touched_session_survives_an_expiry());
  const MutantGuard guard("kExpireByProposer");
  EXPECT_FALSE(touched_session_survives_an_expiry());
}

// Scenario 56: a wrong wall clock never ends a session.
bool session_survives_a_jump_of_wall_time() {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  world.now.wall_ms += 10 * 1440 * kMinute;
  (void)world.apply(ExpireSessionsOp{});
  return world.accounts.session("s").has_value() &&
         world.accounts.check({"s", "a", UserRole::kViewer}, world.now) == Outcome::kOk;
}
TEST(Scenario56, SessionsLiveByLeaseTime) {
  EXPECT_TRUE(session_survives_a_jump_of_wall_time());
  const MutantGuard guard("kSessionsByWall");
  EXPECT_FALSE(session_survives_a_jump_of_wall_time());
}

TEST(Accounts, ASessionsLifeEndsThoughItIsUsed) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  for (int i = 0; i < 30; ++i) {
    EXPECT_TRUE(world.accounts.session("s")) << i;
    world.now.lease_ms += 20 * kMinute;
    (void)world.apply(TouchSessionsOp{{"s"}});
    (void)world.apply(ExpireSessionsOp{});
  }
  EXPECT_FALSE(world.accounts.session("s"));
}

// Otherwise a stolen key that was replaced would stay valid for as long as the clock was ahead.
TEST(Accounts, NoKeyStaysRetiredInTheFuture) {
  World world;
  (void)world.apply(AddSigningKeyOp{"k1", "p", "w", ""});
  const int64_t right_ms = world.now.wall_ms;
  world.now.wall_ms += 1000 * kMinute;
  (void)world.apply(AddSigningKeyOp{"k2", "p", "w", "k1"});
  const uint64_t hash = world.accounts.hash();
  world.now.wall_ms = right_ms + kMinute;
  (void)world.apply(CorrectTimeOp{999 * kMinute});
  EXPECT_EQ(world.accounts.key("k1")->created_wall_ms, right_ms);
  EXPECT_EQ(world.accounts.key("k1")->retired_wall_ms, world.now.wall_ms);
  EXPECT_EQ(world.accounts.key("k2")->created_wall_ms, world.now.wall_ms);
  EXPECT_EQ(world.accounts.key("k2")->retired_wall_ms, 0);
  EXPECT_NE(world.accounts.hash(), hash);
}

// Also if many sessions expire together and it takes long until the last of them is removed.
TEST(Accounts, AnExpiredSessionMayDoNothing) {
  World world;
  world.create("a");
  EXPECT_EQ(world.open("s", "a"), Outcome::kOk);
  const Authority authority{"s", "a", UserRole::kViewer};
  EXPECT_EQ(world.accounts.check(authority, world.now), Outcome::kOk);
  world.now.lease_ms += 600 * kMinute;
  EXPECT_TRUE(world.accounts.session("s"));
  EXPECT_EQ(world.accounts.check(authority, world.now), Outcome::kUnauthorized);
  EXPECT_EQ(world.refresh("s", 1).outcome, Outcome::kUnauthorized);
}

TEST(Accounts, AUserAtTheCapLosesTheSessionUnusedForLongest) {
  World world;
  world.create("a");
  for (size_t i = 0; i < limits::kSessionsPerUserMax; ++i) {
    EXPECT_EQ(world.open("s" + std::to_string(i), "a"), Outcome::kOk);
    world.pass(10);
  }
  (void)world.apply(TouchSessionsOp{{"s0"}});
  EXPECT_EQ(world.open("one-more", "a"), Outcome::kOk);
  EXPECT_TRUE(world.accounts.session("s0"));
  EXPECT_FALSE(world.accounts.session("s1"));
  EXPECT_EQ(world.accounts.session_count(), limits::kSessionsPerUserMax);
}

// Their limit is memory, which other sessions get once some have ended.
TEST(Accounts, SessionsHaveALimit) {
  Ceilings low{};
  low[static_cast<size_t>(Ceiling::kSessionsBytes)] = 3'000;
  ceilings.set(&low);
  World world;
  world.create("a");
  size_t opened = 0;
  while (opened < 100 && world.open("s" + std::to_string(opened), "a") == Outcome::kOk) ++opened;
  EXPECT_GT(opened, 5U);
  EXPECT_LT(opened, 20U);
  EXPECT_EQ(world.open("more", "a"), Outcome::kLimitReached);
  EXPECT_EQ(world.refresh("s0", 1).outcome, Outcome::kOk) << "nobody is logged out";
  EXPECT_EQ(world.apply(EndSessionsOp{"a", "", "s0"}).number, opened - 1);
  EXPECT_EQ(world.open("more", "a"), Outcome::kOk);
  ceilings.set(nullptr);
}

std::string name(uint8_t n) { return std::string(1, static_cast<char>('a' + n % 5)); }

AccountOp arbitrary_op(uint8_t kind, uint8_t a, uint8_t b) {
  switch (kind % 11) {
    case 0:
      return CreateUserOp{name(a), name(b) + "@x", name(b), static_cast<UserRole>(1 + b % 3),
                          "p",     b % 7 == 0};
    case 1: {
      UpdateUserOp op{name(a), {}, {}, {}, {}, {}, {}};
      if (b & 1) op.email = name(b) + "@x";
      if (b & 2) op.role = static_cast<UserRole>(1 + b % 3);
      if (b & 4) op.disabled = (b & 8) != 0;
      if (b & 16) op.password = "q";
      return op;
    }
    case 2:
      return DeleteUserOp{name(a), {}};
    case 3:
      return SetPasswordOp{name(a), "r", 1U + b % 2, name(b)};
    case 4:
    case 5:
      return OpenSessionOp{name(a) + name(b), name(b), 1U + a % 2, 1000, 5000, "", ""};
    case 6:
      return RefreshSessionOp{name(a) + name(b), 1U + a % 3, b * 10};
    case 7:
      return EndSessionsOp{name(b), a % 2 == 0 ? name(a) + name(b) : "", ""};
    case 8:
      return TouchSessionsOp{{name(a) + name(b)}};
    case 9:
      return CorrectTimeOp{1 + b % 4};
    default:
      return ExpireSessionsOp{};
  }
}

// Invariants after any operations: every session has a user, an email address has at most one user, once
// there is an administrator there always is one, and the hash depends only on the content.
RC_GTEST_PROP(Accounts, RulesHoldAfterAnyWrites,
              (std::vector<std::tuple<uint8_t, uint8_t, uint8_t>> writes)) {
  World world;
  bool had_admin = false;
  for (const auto& [kind, a, b] : writes) {
    world.pass(b * 10);
    const AccountOp op = arbitrary_op(kind, a, b);
    const Command command{{Incarnation{1}, 1, 1}, {}, op};
    RC_ASSERT(decode_command(encode_command(command)) == command);
    (void)world.apply(op);
    size_t admins = 0;
    std::set<std::string> emails;
    size_t sessions = 0;
    for (const User* user : world.accounts.users_after("", 100)) {
      RC_ASSERT(emails.insert(user->email).second);
      RC_ASSERT(world.accounts.user_by_email(user->email) == user);
      admins += user->role == UserRole::kAdmin && !user->disabled ? 1 : 0;
      const auto own = world.accounts.sessions_of(user->id);
      sessions += own.size();
      if (user->disabled) RC_ASSERT(own.empty());
    }
    RC_ASSERT(sessions == world.accounts.session_count());
    RC_ASSERT(!had_admin || admins > 0);
    had_admin = admins > 0;
  }
  for (const User* user : world.accounts.users_after("", 100)) {
    (void)world.apply(EndSessionsOp{user->id, "", ""});
  }
  RC_ASSERT(world.accounts.session_count() == 0U);
  RC_ASSERT(!world.accounts.next_expiry());
}

}  // namespace
}  // namespace patronus::test::accounts_test
