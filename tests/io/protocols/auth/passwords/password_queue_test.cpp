// The order in which passwords are checked.
#include "io/protocols/auth/passwords/password_queue.h"

#include <gtest/gtest.h>

#include <vector>

namespace patronus::auth::password_queue_test {
namespace {

PasswordJob job(uint64_t id, const std::string& address, const std::string& user) {
  return {id, PasswordTask::kVerify, "password", "", address, user};
}

std::vector<uint64_t> take(PasswordQueue& queue, size_t count) {
  std::vector<uint64_t> ids;
  PasswordJob next;
  while (ids.size() < count && queue.pop(next)) ids.push_back(next.id);
  return ids;
}

TEST(PasswordQueue, AddressesTakeTurns) {
  PasswordQueue queue;
  for (uint64_t id = 100; id < 170; ++id)
    EXPECT_FALSE(queue.push(job(id, "66", "u" + std::to_string(id)), false));
  EXPECT_EQ(take(queue, 3), (std::vector<uint64_t>{100, 101, 102}));
  EXPECT_FALSE(queue.push(job(1, "1", "admin"), false));
  EXPECT_FALSE(queue.push(job(2, "2", "bob"), false));
  EXPECT_FALSE(queue.push(job(3, "1", "eve"), false));
  EXPECT_EQ(take(queue, 5), (std::vector<uint64_t>{103, 1, 2, 104, 3}));
}

TEST(PasswordQueue, SoDoTheUsersWhosePasswordsAreGuessed) {
  PasswordQueue queue;
  for (uint64_t id = 100; id < 160; ++id)
    EXPECT_FALSE(queue.push(job(id, std::to_string(id), "admin"), false));
  EXPECT_FALSE(queue.push(job(1, "1", "bob"), false));
  EXPECT_EQ(take(queue, 2), (std::vector<uint64_t>{100, 1}));
}

TEST(PasswordQueue, StrangersWithManyAddressesDoNotDelayWhoIsKnown) {
  PasswordQueue queue;
  for (uint64_t id = 100; id < 164; ++id)
    EXPECT_FALSE(queue.push(job(id, std::to_string(id), "u" + std::to_string(id)), false));
  EXPECT_EQ(take(queue, 2), (std::vector<uint64_t>{100, 101}));
  EXPECT_FALSE(queue.push(job(1, "1", ""), false)) << "the administrator, from where he is logged in";
  EXPECT_EQ(take(queue, 2), (std::vector<uint64_t>{1, 102}));
  // Nor does one who is known delay all strangers.
  for (uint64_t id = 1; id < 9; ++id) EXPECT_FALSE(queue.push(job(id, "1", ""), false));
  EXPECT_EQ(take(queue, 4), (std::vector<uint64_t>{1, 103, 2, 104}));
  EXPECT_EQ(queue.push(job(9, "2", ""), true), 163U) << "a stranger makes room";
}

TEST(PasswordQueue, WhenItIsFullTheLastToHaveATurnMakesRoom) {
  PasswordQueue queue;
  for (uint64_t id = 100; id < 164; ++id) EXPECT_FALSE(queue.push(job(id, "66", ""), false));
  PasswordJob one_more = job(200, "66", "");
  EXPECT_EQ(queue.push(std::move(one_more), true), 200U);
  // NOLINTNEXTLINE(bugprone-use-after-move): push() defines what remains.
  EXPECT_EQ(one_more.password, "");
  EXPECT_EQ(queue.push(job(1, "1", ""), true), 163U);
  EXPECT_EQ(take(queue, 2), (std::vector<uint64_t>{100, 1}));
}

TEST(PasswordQueue, IsInOrderOtherwise) {
  PasswordQueue queue;
  for (uint64_t id = 1; id < 9; ++id) EXPECT_FALSE(queue.push(job(id, std::to_string(id % 4), ""), false));
  EXPECT_EQ(take(queue, 9), (std::vector<uint64_t>{1, 2, 3, 4, 5, 6, 7, 8}));
  EXPECT_TRUE(queue.empty());
  EXPECT_EQ(queue.push(job(9, "", ""), true), 9U) << "all places are taken by those that are done";
}

TEST(PasswordQueue, AStrangerDisplacesOnlyAStrangerOfALaterRound) {
  PasswordQueue queue;
  for (uint64_t id = 1; id <= 3; ++id) EXPECT_FALSE(queue.push(job(id, "1", ""), false));
  EXPECT_EQ(queue.push(job(100, "66", "admin"), true), 100U);
  for (uint64_t id = 101; id <= 102; ++id) EXPECT_FALSE(queue.push(job(id, "66", "admin"), false));
  EXPECT_EQ(queue.push(job(103, "2", "bob"), true), 102U);
  EXPECT_EQ(queue.push(job(104, "3", "eve"), true), 104U) << "all are of the first round";
  EXPECT_EQ(take(queue, 9), (std::vector<uint64_t>{1, 101, 2, 103, 3}));
}

}  // namespace
}  // namespace patronus::auth::password_queue_test
