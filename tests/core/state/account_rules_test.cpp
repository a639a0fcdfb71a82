// What each operation on accounts stores and returns, and each time limit to the millisecond.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "core/base/limits.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test::account_rules_test {
namespace {

using enum Outcome;
using enum UserRole;
using Ids = std::vector<std::string>;

constexpr int64_t kIdleMs = 3'600'000;
constexpr int64_t kLifeMs = 10 * kIdleMs;

// These don't compile if a field is added.
auto fields(const User& user) {
  const auto& [id, email, name, role, disabled, password, version, created_ms, created, changed, login,
               access] = user;
  return std::tuple(id, email, name, role, disabled, password, version, created_ms, created, changed, login,
                    access.tokens, access.uses);
}
auto fields(const Session& session) {
  const auto& [id, user, number, began, created, end_wall, idle, seen, seen_wall, from, agent, end] = session;
  return std::tuple(id, user, number, began, created, end_wall, idle, seen, seen_wall, from, agent, end);
}
auto fields(const SigningKey& key) {
  const auto& [id, open, wrapped, created, retired] = key;
  return std::tuple(id, open, wrapped, created, retired);
}

// The administrator "root", and the operator "u" with the sessions "s" and "t".
class AccountRules : public WithAndWithoutRestarts {
 protected:
  AccountRules() {
    run(CreateUserOp{"root", "root@x", "Root", kAdmin, "p", true});
    run(CreateUserOp{"u", "u@x", "U", kOperator, "p", false});
    open("s");
    open("t");
  }
  WriteResult run(AccountOp op) { return write(std::move(op)); }
  WriteResult open(const std::string& id, const std::string& user = "u", uint64_t password_version = 1) {
    return run(OpenSessionOp{id, user, password_version, kIdleMs, kLifeMs, "::1", "browser"});
  }
  WriteResult refresh(const std::string& id, uint64_t generation, int64_t presented_ms = limits::kStampMax) {
    return run(RefreshSessionOp{id, generation, presented_ms});
  }
  Outcome disable(const std::string& id, bool disabled = true) {
    return run(UpdateUserOp{id, {}, {}, {}, disabled, {}, {}}).outcome;
  }
  [[nodiscard]] const Accounts& accounts() const { return store.accounts(); }
  [[nodiscard]] Ids sessions() const {
    Ids ids;
    for (const Session& session : accounts().sessions_of("u")) ids.push_back(session.id);
    std::sort(ids.begin(), ids.end());
    return ids;
  }
  [[nodiscard]] bool is_done(const WriteResult& result, const std::string& id, uint64_t number = 0) const {
    return result.outcome == kOk && result.id == id && result.number == number &&
           result.revision == store.applied();
  }
};
INSTANTIATE_TEST_SUITE_P(Restarts, AccountRules, testing::Bool());

TEST_P(AccountRules, AUserHasWhatWasWritten) {
  EXPECT_EQ(run(CreateUserOp{"u", "other@x", "", kViewer, "p", false}).outcome, kRefused);
  EXPECT_TRUE(is_done(run(CreateUserOp{"v", "v@x", "V", kViewer, "p", false}), "v"));
  const Index created = store.applied();
  const int64_t created_ms = now.wall_ms;
  const auto is = [&](const char* email, const char* name, UserRole role, bool disabled, const char* password,
                      uint64_t version) {
    const User expected{"v",      email,   name,       role,    disabled,
                        password, version, created_ms, created, store.applied()};
    return fields(*accounts().user("v")) == fields(expected) &&
           accounts().user_by_email(email) == accounts().user("v");
  };
  EXPECT_TRUE(is("v@x", "V", kViewer, false, "p", 1));
  pass(5);
  EXPECT_TRUE(is_done(run(UpdateUserOp{"v", "v@x", {}, {}, {}, {}, created}), "v"));
  EXPECT_TRUE(is("v@x", "V", kViewer, false, "p", 1));
  EXPECT_TRUE(is_done(run(SetPasswordOp{"v", "q", 1, ""}), "v"));
  EXPECT_TRUE(is("v@x", "V", kViewer, false, "q", 2));
  run(UpdateUserOp{"v", "w@x", "W", kAdmin, true, "r", {}});
  EXPECT_TRUE(is("w@x", "W", kAdmin, true, "r", 3));
  EXPECT_EQ(accounts().user_by_email("v@x"), nullptr);

  const Index changed = store.applied();
  EXPECT_EQ(run(UpdateUserOp{"v", {}, "X", {}, {}, {}, created}).outcome, kPreconditionFailed);
  EXPECT_EQ(run(DeleteUserOp{"v", created}).outcome, kPreconditionFailed);
  EXPECT_TRUE(is_done(run(DeleteUserOp{"v", changed}), "v"));
  EXPECT_EQ(accounts().user_by_email("w@x"), nullptr);
  EXPECT_EQ(run(DeleteUserOp{"v", {}}).outcome, kNotFound);
  EXPECT_EQ(disable("v"), kNotFound);
  EXPECT_EQ(run(SetPasswordOp{"v", "q", 3, ""}).outcome, kUnauthorized);
  EXPECT_EQ(open("x", "v", 3).outcome, kUnauthorized);
}

TEST_P(AccountRules, OnlyEnabledAdministratorsCountAsRemaining) {
  EXPECT_EQ(run(UpdateUserOp{"root", {}, "Renamed", kAdmin, false, {}, {}}).outcome, kOk);
  run(UpdateUserOp{"u", {}, {}, kAdmin, true, {}, {}});
  EXPECT_EQ(disable("root"), kLastAdmin);
  EXPECT_EQ(disable("u", false), kOk);
  EXPECT_EQ(disable("root"), kOk);
  EXPECT_EQ(run(DeleteUserOp{"u", {}}).outcome, kLastAdmin);
  EXPECT_EQ(run(DeleteUserOp{"root", {}}).outcome, kOk);
}

TEST_P(AccountRules, ANewPasswordOrDisablingEndsTheSessions) {
  run(UpdateUserOp{"u", "new@x", "N", kViewer, false, {}, {}});
  EXPECT_EQ(sessions(), (Ids{"s", "t"}));
  run(UpdateUserOp{"u", {}, {}, {}, {}, "q", {}});
  EXPECT_EQ(sessions(), Ids{});
  EXPECT_EQ(open("s", "u", 2).outcome, kOk);
  disable("u");
  EXPECT_EQ(sessions(), Ids{});
  EXPECT_EQ(open("s", "u", 2).outcome, kUnauthorized);
  EXPECT_EQ(run(SetPasswordOp{"u", "r", 2, ""}).outcome, kUnauthorized);
}

TEST_P(AccountRules, AnUpgradeNamesTheUsersOldestFirst) {
  run(CreateUserOp{"a", "u@y", "V", kViewer, "p", false});
  EXPECT_EQ(accounts().user("u")->access.username, "");
  write(RaiseVersionOp{protocol::kUsernames});
  Ids names;
  for (const char* id : {"root", "u", "a"}) names.push_back(accounts().user(id)->access.username);
  EXPECT_EQ(names, (Ids{"root-x", "u", "u-y"}));
}

TEST_P(AccountRules, TheMutantsKeepAddressesAndSessions) {
  {
    const MutantGuard guard("kKeepSessionsOnReset");
    run(UpdateUserOp{"u", {}, {}, {}, {}, "q", {}});
    EXPECT_EQ(sessions(), (Ids{"s", "t"}));
  }
  restarts_after_each_entry = false;
  const MutantGuard guard("kKeepOldAddress");
  run(UpdateUserOp{"u", "new@x", {}, {}, {}, {}, {}});
  EXPECT_EQ(run(CreateUserOp{"v", "u@x", "V", kViewer, "p", false}).outcome, kEmailTaken);
}

TEST_P(AccountRules, ASessionRecordsItsUse) {
  EXPECT_EQ(open("s", "root").outcome, kRefused);
  pass(1);
  EXPECT_TRUE(is_done(open("x"), "x", 1));
  const auto [lease, wall] = now;
  Session expected{"x", "u", 1, {lease}, wall, wall + kLifeMs, kIdleMs, lease, wall, "::1", "browser"};
  expected.expires_lease_ms = lease + kLifeMs;
  const auto is_as_wanted = [&] {
    expected.seen_lease_ms = now.lease_ms;
    expected.seen_wall_ms = now.wall_ms;
    return fields(accounts().session("x").value()) == fields(expected);
  };
  EXPECT_TRUE(is_as_wanted());
  pass(10);
  EXPECT_TRUE(is_done(run(TouchSessionsOp{{"unknown", "x"}}), ""));
  EXPECT_TRUE(is_as_wanted());
  pass(10);
  EXPECT_TRUE(is_done(refresh("x", 1), "x", 2));
  expected.generation = 2;
  expected.began_lease_ms = {now.lease_ms, lease};
  EXPECT_TRUE(is_as_wanted());
}

TEST_P(AccountRules, UseOfASessionDoesNotExtendTheGraceOfItsReplacedToken) {
  refresh("s", 1);
  pass(in_ms(limits::kRefreshGrace));
  run(TouchSessionsOp{{"s"}});
  EXPECT_TRUE(is_done(refresh("s", 1), "s", 2));
  pass(1);
  EXPECT_TRUE(is_done(refresh("s", 1, now.lease_ms - 1), "s", 2)) << "it was presented in time";
  EXPECT_EQ(refresh("s", 1).outcome, kTokenReused);
  EXPECT_EQ(refresh("s", 2).outcome, kUnauthorized);
}

// A session knows when its latest four generations began.
TEST_P(AccountRules, AnOldTokenIsStolenOnceItsSuccessorWasReplaced) {
  for (const auto& [generation, ms_ago] : {std::pair{5U, 0}, {4U, 10}, {3U, 20}, {2U, 30}, {1U, 30}}) {
    open("x");
    for (uint64_t current = 1; current < 7; ++current) {
      pass(10);
      refresh("x", current);
    }
    EXPECT_EQ(refresh("x", generation, now.lease_ms - ms_ago).outcome, kSuperseded) << generation;
    const int64_t later_ms = now.lease_ms - ms_ago + 1;
    pass(1);
    EXPECT_EQ(refresh("x", generation, later_ms).outcome, kTokenReused) << generation;
  }
}

TEST_P(AccountRules, UsersEndOnlyTheirOwnSessions) {
  open("x");
  open("other", "root");
  EXPECT_EQ(run(EndSessionsOp{"u", "other", ""}).outcome, kNotFound);
  EXPECT_EQ(run(EndSessionsOp{"u", "unknown", ""}).outcome, kNotFound);
  EXPECT_TRUE(is_done(run(EndSessionsOp{"u", "x", ""}), "x", 1));
  EXPECT_TRUE(is_done(run(EndSessionsOp{"u", "", "t"}), "", 1));
  EXPECT_EQ(sessions(), Ids{"t"});
  EXPECT_EQ(store.check({"other", "root", kAdmin}, now), kOk);
  EXPECT_EQ(store.check({"t", "root", kViewer}, now), kUnauthorized);
}

TEST_P(AccountRules, ASessionEndsWhenItIsIdleOrItsLifeIsOver) {
  const int64_t opened_ms = now.lease_ms;
  EXPECT_TRUE(accounts().next_expiry() == (NextExpiry{opened_ms + kIdleMs, 2}));
  pass(kIdleMs - 1);
  EXPECT_TRUE(is_done(run(ExpireSessionsOp{}), "", 0));
  refresh("t", 1);
  pass(1);
  EXPECT_TRUE(is_done(run(ExpireSessionsOp{}), "", 1));
  EXPECT_EQ(sessions(), Ids{"t"});
  pass(kLifeMs - kIdleMs - 1);
  run(TouchSessionsOp{{"t"}});
  EXPECT_TRUE(accounts().next_expiry() == (NextExpiry{opened_ms + kLifeMs, 1}));
  EXPECT_EQ(store.check({"t", "u", kOperator}, now), kOk);
  pass(1);
  EXPECT_EQ(store.check({"t", "u", kOperator}, now), kUnauthorized);
  EXPECT_TRUE(is_done(run(ExpireSessionsOp{}), "", 1));
}

TEST_P(AccountRules, RetiredSigningKeysAreLimitedAndDroppedLater) {
  std::string active;
  const auto add = [&](const std::string& id) {
    const WriteResult result = run(AddSigningKeyOp{id, "public", "wrapped", active});
    if (is_done(result, id)) active = id;
    return result.outcome;
  };
  const int64_t first_ms = now.wall_ms;
  for (size_t i = 0; i < limits::kSigningKeysMax; ++i, pass(1)) EXPECT_EQ(add(std::to_string(i)), kOk);
  EXPECT_TRUE(fields(*accounts().key("0")) ==
              fields(SigningKey{"0", "public", "wrapped", first_ms, first_ms + 1}));
  EXPECT_EQ(add("0"), kRefused);
  now.wall_ms = first_ms + 1 + 2 * in_ms(limits::kAccessTokenLife);
  EXPECT_EQ(add("new"), kLimitReached);
  pass(1);
  EXPECT_EQ(add("new"), kOk);
  EXPECT_EQ(accounts().keys().front().id, "1");
  now.wall_ms -= 5;
  run(CorrectTimeOp{5});
  EXPECT_EQ(accounts().key("new")->created_wall_ms, now.wall_ms);
}

TEST_P(AccountRules, AnApiTokenHasItsRoleUntilItExpires) {
  const ApiToken token{std::string(limits::kApiTokenNameBytesMax, 'n'),
                       kOperator,
                       Ids(limits::kApiTokenNamespacesMax, "ns"),
                       now.wall_ms,
                       now.wall_ms + 500,
                       std::string(limits::kAccountIdBytesMax, 'u')};
  write(BatchOp{"_tokens", {}, {{StepKind::kPut, "token", Blob(encode(token)), ""}}, {}});
  EXPECT_TRUE(*store.api_token("token") == token);
  pass(499);
  EXPECT_EQ(store.check({"", "token", kViewer}, now), kOk);
  EXPECT_EQ(store.check({"", "token", kOperator}, now), kOk);
  EXPECT_EQ(store.check({"", "token", kAdmin}, now), kForbidden);
  pass(1);
  EXPECT_EQ(store.check({"", "token", kViewer}, now), kUnauthorized);
  const MutantGuard guard("kTokenByLease");
  EXPECT_EQ(store.check({"", "token", kViewer}, now), kOk);
}

}  // namespace
}  // namespace patronus::test::account_rules_test
