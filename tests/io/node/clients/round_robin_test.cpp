#include <gtest/gtest.h>

#include <string>

#include "io/node/clients/turn.h"

namespace patronus::round_robin_test {
namespace {

std::string take_all(RoundRobin<char>& queue) {
  std::string all;
  while (!queue.empty()) all += queue.take();
  return all;
}

TEST(RoundRobin, AnApplicationWithoutItemsGetsNoTurn) {
  RoundRobin<char> queue;
  queue.add("b", '1');
  EXPECT_EQ(take_all(queue), "1");
  queue.add("b", '2');
  EXPECT_EQ(take_all(queue), "2");
  for (const char item : {'3', '4', '5'}) queue.add("a", item);
  queue.add("c", '6');
  EXPECT_EQ(take_all(queue), "6345");
}

}  // namespace
}  // namespace patronus::round_robin_test
