// Which client loses a connection when there is no space for another one.
#include "io/node/clients/client_room.h"
#include "io/base/limits.h"
#include "io/node/limits.h"

#include <gtest/gtest.h>

namespace patronus::client_room_test {
namespace {

TEST(ClientRoom, TheLargestHolderLosesItsLeastRecentlyUsedConnection) {
  ClientRoom room;
  EXPECT_FALSE(room.first_to_go());
  room.add(1, "10.0.0.1", false);
  for (ConnId conn = 10; conn < 15; ++conn) room.add(conn, "10.0.0.66", false);
  EXPECT_EQ(room.first_to_go(), 10U);
  room.touch(10);
  EXPECT_EQ(room.first_to_go(), 11U);
  room.remove(11);
  EXPECT_EQ(room.first_to_go(), 12U);
  for (ConnId conn = 2; conn < 8; ++conn) room.add(conn, "10.0.0.1", false);
  EXPECT_EQ(room.first_to_go(), 1U) << "by now that one holds more";
  EXPECT_EQ(room.size(), 11U);
}

TEST(ClientRoom, AFloodNeverDisconnectsAnybodyElse) {
  ClientRoom room;
  room.add(1, "10.0.0.1", false);
  room.add(2, "10.0.0.2", false);
  for (ConnId conn = 3; conn < 5'000; ++conn) {
    if (room.size() >= 100) room.remove(*room.first_to_go());
    room.add(conn, "10.0.0.66", false);
  }
  EXPECT_EQ(room.load_of("10.0.0.1"), limits::kProxyWeight);
  EXPECT_EQ(room.load_of("10.0.0.2"), limits::kProxyWeight);
}

TEST(ClientRoom, OfManyAddressesWithOneConnectionTheOldestIsClosed) {
  ClientRoom room;
  for (ConnId conn = 1; conn <= 50; ++conn) room.add(conn, "10.0.1." + std::to_string(conn), false);
  EXPECT_EQ(room.first_to_go(), 1U);
  room.remove(1);
  EXPECT_EQ(room.first_to_go(), 2U);
}

TEST(ClientRoom, AProxyMayHoldMore) {
  ClientRoom room;
  ConnId next = 1;
  for (size_t i = 0; i < 5 * limits::kProxyWeight; ++i) room.add(next++, "10.0.0.9", true);
  const ConnId first_direct = next;
  for (int i = 0; i < 6; ++i) room.add(next++, "10.0.0.66", false);
  EXPECT_EQ(room.first_to_go(), first_direct);
  room.remove(first_direct);
  room.remove(first_direct + 1);
  EXPECT_EQ(room.first_to_go(), 1U);
}

}  // namespace
}  // namespace patronus::client_room_test
