// Requests that wait for a lock. No time passes in these tests, so no request is saved by asking again later.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/api_node.h"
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

TEST(LockRequests, WaitingClientsGetTheLockInTurnAndOnlyItsHolderWrites) {
  test::ApiNode api;
  const std::string lock = " /api/v1/locks/jobs/nightly";
  std::string token = api.ask("POST" + lock, R"({"ttl_seconds":60})").text("fencing_token");
  const auto write = [&] {
    return api.ask("PUT /api/v1/state/jobs/k?lock=jobs/nightly&fencing_token=" + token, "x").outcome();
  };
  EXPECT_EQ(write(), "201");
  EXPECT_EQ(api.ask("POST" + lock, R"({"ttl_seconds":60})").outcome(), "409 lock_held");
  const std::string waits = R"({"ttl_seconds":60,"wait_seconds":5})";
  const ConnId queue[] = {api.send("POST" + lock, waits), api.send("POST" + lock, waits)};
  api.work();
  EXPECT_NE(api.ask("GET /api/v1/locks/jobs").body.find(R"("waiting":2)"), std::string::npos);
  for (const ConnId next : queue) {
    EXPECT_EQ(api.answer(queue[1]).status, 0) << "the last client still waits";
    EXPECT_EQ(api.ask("DELETE" + lock + "?fencing_token=" + token).status, 204);
    const test::ApiAnswer taken = api.answer(next);
    ASSERT_EQ(taken.status, 200);
    EXPECT_EQ(write(), "412 lock_not_held");
    EXPECT_GT(std::stoull(taken.text("fencing_token")), std::stoull(token));
    token = taken.text("fencing_token");
    EXPECT_EQ(write(), "200");
  }
  const ConnId polls = api.send("POST" + lock, waits);
  api.work();
  const test::MutantGuard mutant("kPollForLocks");
  EXPECT_EQ(api.ask("DELETE" + lock + "?fencing_token=" + token).status, 204);
  EXPECT_EQ(api.answer(polls).status, 0);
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
  const test::MutantGuard mutant("kLockForTheGone");
  EXPECT_EQ(status_after_the_waiter_has_left(), 409);
}

}  // namespace
}  // namespace patronus::api::locks_test
