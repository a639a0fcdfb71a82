// The lists of users and sessions. All fields differ, so that none can stand for another.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "io/services/accounts/accounts.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::account_lists_test {
namespace {

using test::parsed_json;

constexpr int64_t kMidnightMs = 951'782'400'007;  // 2000-02-29T00:00:00.007Z

TEST(AccountLists, ShowUsersAndWhereTheNextPageBegins) {
  User first;
  first.id = "u1";
  first.email = "a@example.org";
  first.name = "A";
  first.access.username = "anna";
  first.role = UserRole::kOperator;
  first.created_wall_ms = kMidnightMs;
  first.create_revision = Index{5};
  first.mod_revision = Index{7};
  first.password_version = 3;
  User second = first;
  second.id = "u2";
  second.role = UserRole::kAdmin;
  second.disabled = true;
  test::LoneNode node;
  for (const auto& [name, group] : {std::pair("shop", Group{{"u1"}}), {"all", Group{{"u1", "u2"}}}})
    node.write(
        BatchOp{std::string(kGroupNamespace), {}, {{StepKind::kPut, name, Blob(serialized(group)), ""}}, {}});
  const StateView& store = (*node).store();
  const std::string user =
      R"({"email":"a@example.org","name":"A","created_at":"2000-02-29T00:00:00.007Z","mod_revision":7,)"
      R"("username":"anna","invited_until":null,"provider":null,"factors":[],"lacks_factor":false,)";
  const std::string items = R"({"items":[)" + user +
                            R"("id":"u1","role":"operator","groups":["all","shop"],"disabled":false},)" +
                            user + R"("id":"u2","role":"admin","groups":["all"],"disabled":true}],"cursor":)";
  EXPECT_EQ(parsed_json(users_response({&first, &second}, false, store).body), parsed_json(items + "null}"));
  EXPECT_EQ(parsed_json(users_response({&first, &second}, true, store).body),
            parsed_json(items + R"("u2"})"));
}

TEST(AccountLists, ShowSessionsWithoutTimesOfAClockThatWasWrong) {
  constexpr int64_t kHourMs = 3'600'000;
  const Stamp now{50 * kHourMs, kMidnightMs};
  Session own;
  own.id = "s1";
  own.created_wall_ms = now.wall_ms - 3 * kHourMs;
  own.seen_wall_ms = now.wall_ms - kHourMs;
  own.seen_lease_ms = now.lease_ms - kHourMs;
  own.expires_wall_ms = now.wall_ms + 5 * kHourMs;
  own.idle_ms = 2 * kHourMs;
  own.address = "192.0.2.7";
  own.agent = "a browser";
  Session ahead = own;  // opened while the cluster's clock was a day ahead
  ahead.id = "s2";
  for (int64_t* time : {&ahead.created_wall_ms, &ahead.seen_wall_ms, &ahead.expires_wall_ms})
    *time += 24 * kHourMs;
  ahead.expires_lease_ms = now.lease_ms + 4 * kHourMs;
  EXPECT_EQ(parsed_json(sessions_response({own, ahead}, own.id, now).body), parsed_json(R"({"items":[
      {"id":"s1","current":true,"created_at":"2000-02-28T21:00:00.007Z","last_seen":"2000-02-28T23:00:00.007Z",
       "expires_at":"2000-02-29T05:00:00.007Z","idle_seconds":7200,"address":"192.0.2.7","user_agent":"a browser"},
      {"id":"s2","current":false,"created_at":"2000-02-29T00:00:00.007Z","last_seen":"2000-02-29T00:00:00.007Z",
       "expires_at":"2000-02-29T04:00:00.007Z","idle_seconds":7200,"address":"192.0.2.7","user_agent":"a browser"}
      ]})"));
}

}  // namespace
}  // namespace patronus::api::account_lists_test
