// Each Redis command and option exists from a version of the cluster on, which never changes.
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <string>

#include "core/state/redis/run.h"
#include "tests/core/state/redis_units.h"

namespace patronus::redis::redis_versions_test {
namespace {

TEST(RedisVersions, AreThoseOfTheFixture) {
  std::set<std::string> pinned;
  std::ifstream file(PATRONUS_FIXTURES "/redis_commands.txt");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with('#')) pinned.insert(line);
  }
  for (const Family& family : families()) {
    for (const CommandInfo& command : family.commands) {
      std::string line = std::to_string(command.since) + " " + std::string(command.name);
      if (!command.options.empty()) line.append(" ").append(command.options);
      EXPECT_TRUE(command.since >= kSince2 && command.since <= protocol::kNewest)
          << command.name << " has no version";
      EXPECT_EQ(pinned.erase(line), 1U) << "tests/fixtures/redis_commands.txt lacks: " << line;
    }
  }
  EXPECT_EQ(pinned, std::set<std::string>{}) << "these were changed or removed";
}

TEST(RedisVersions, ACommandIsUnknownBeforeItsVersion) {
  const auto reply_in = [](protocol::Version version) {
    Overlay keys(nullptr);
    Context context;
    context.version = version;
    return run_unit(keys, context, test::unit_of("PING")).result.reply;
  };
  EXPECT_EQ(reply_in(2), "+PONG\r\n");
  EXPECT_EQ(reply_in(1), "-ERR unknown command 'PING', with args beginning with: \r\n");
}

TEST(RedisVersions, AnOptionMayComeLaterThanItsCommand) {
  const CommandInfo command{"sample", nullptr, 1, 0, kNoKeys, "", kSince2, "nx gt@3 ch"};
  EXPECT_TRUE(command.has_option("nx", 2) && command.has_option("ch", 2) && command.has_option("gt", 3));
  for (const char* word : {"gt", "gt@3", "n", "nx gt", ""}) EXPECT_FALSE(command.has_option(word, 2)) << word;
}

}  // namespace
}  // namespace patronus::redis::redis_versions_test
