// Requests that wait for a lock. No time passes in these tests, so no request is saved by asking again later.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/api/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::locks_test {
namespace {

// Seed 13536.
TEST(LockRequests, ARepeatedRequestGetsTheLockAlthoughTheFirstOneTookItsPlaceAway) {
  test::ApiNode api;
  const std::string lock = "/api/v1/locks/jobs/nightly";
  const test::ApiAnswer held = api.ask("POST " + lock, R"({"ttl_seconds":60})");
  ASSERT_EQ(held.status, 200) << held.body;
  const std::string lease = api.ask("POST /api/v1/leases", R"({"ttl_seconds":60})").text("id");
  const std::string waits = R"({"lease":")" + lease + R"(","wait_seconds":5})";
  const ConnId given_up = api.send("POST " + lock, waits);
  const ConnId repeated = api.send("POST " + lock, waits);
  ASSERT_EQ(api.answer(repeated).status, 0) << "it waits";

  api.disconnect(given_up);
  ASSERT_EQ(api.ask("DELETE " + lock + "?fencing_token=" + held.text("fencing_token")).status, 204);
  EXPECT_EQ(api.answer(repeated).status, 200);
}

// The status for a third client, after the holder has released the lock and the only waiting client has left.
int status_after_the_waiter_has_left() {
  test::ApiNode api;
  const std::string lock = "/api/v1/locks/jobs/nightly";
  const test::ApiAnswer held = api.ask("POST " + lock, R"({"ttl_seconds":60})");
  api.disconnect(api.send("POST " + lock, R"({"ttl_seconds":60,"wait_seconds":5})"));
  EXPECT_EQ(api.ask("DELETE " + lock + "?fencing_token=" + held.text("fencing_token")).status, 204);
  return api.ask("POST " + lock, R"({"ttl_seconds":60})").status;
}

TEST(LockRequests, AClientThatHasDisconnectedDoesNotGetTheLock) {
  EXPECT_EQ(status_after_the_waiter_has_left(), 200);
  const test::MutantGuard mutant(Mutant::kLockForTheGone);
  EXPECT_EQ(status_after_the_waiter_has_left(), 409);
}

}  // namespace
}  // namespace patronus::api::locks_test
