// A node finds the cursor of a SCAN that no node remembers, whatever the size of the database.
#include <gtest/gtest.h>

#include <string>

#include "core/state/redis/run.h"
#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_cursors_test {
namespace {

using namespace fixture;

constexpr size_t kKeys = 3 * limits::kRedisCursorSearchMax;

std::string key_name(size_t number) { return "k" + std::to_string(1'000'000 + number); }

class ForeignCursors : public RedisFixture {
 protected:
  ForeignCursors() {
    for (size_t first = 0; first < kKeys; first += 2'000) {
      std::string command = "MSET";
      for (size_t i = first; i < first + 2'000; ++i) command += " " + key_name(i) + " v";
      EXPECT_EQ(say(command), kOk);
    }
  }

  // The cursor that a node that has failed since has returned before the key with this number.
  std::string cursor_at(size_t number) {
    std::string packed;
    pack(packed, {"SCAN", ">" + key_name(number - 2), "COUNT", "1"});
    Overlay keys(&gateway_.store().kv());
    return std::to_string(
        run_unit(keys, {"redis", std::nullopt, 2, {}}, {0, Blob(packed)}).scanned.value().cursor);
  }
  std::string listing(size_t number) {
    return array({text(cursor_at(number + 1)), array({text(key_name(number))})});
  }
};

TEST_F(ForeignCursors, AreFoundByCommandsTransactionsAndScripts) {
  const auto scan = [&](size_t number) { return "SCAN " + cursor_at(number) + " COUNT 1"; };
  EXPECT_EQ(say("PING\r\n" + scan(kKeys - 9) + "\r\nPING"), "+PONG\r\n" + listing(kKeys - 9) + "+PONG\r\n");
  EXPECT_EQ(say("SELECT 1\r\nMULTI\r\nSELECT 0\r\n" + scan(kKeys - 7) + "\r\nEXEC"),
            kOk + kOk + "+QUEUED\r\n+QUEUED\r\n" + array({kOk, listing(kKeys - 7)}));
  EXPECT_EQ(say("EVAL \"return redis.call('scan', ARGV[1], 'count', 1)\" 0 " + cursor_at(kKeys - 5)),
            listing(kKeys - 5));
}

TEST_F(ForeignCursors, AreFoundInTheHistoryIfTheirKeyWasDeleted) {
  const std::string cursor = cursor_at(kKeys - 9);
  const std::string next = listing(kKeys - 8);
  EXPECT_EQ(say("DEL " + key_name(kKeys - 9)), number(1));
  EXPECT_EQ(say("SCAN " + cursor + " COUNT 1"), next);
}

TEST_F(ForeignCursors, TheSearchForAnInventedCursorTakesSeveralTurnsAndEndsWithAnError) {
  const Work before = gateway_.meter().done();
  server_.received(kConn, "SCAN 12345\r\n", node_.now());
  EXPECT_LT(gateway_.meter().done() - before, kKeys * limits::kLookedKeyWork);
  EXPECT_TRUE(heard(kConn).ends_with("begin again with SCAN 0\r\n"));
}

}  // namespace
}  // namespace patronus::redis::redis_cursors_test
