// The snapshots of the state that earlier releases stored beside Litestream's copies are found and fetched.
#include "io/services/backups/offsite/states.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "io/storage/archive/file_objects.h"

namespace patronus::backup::states_test {
namespace {

using namespace std::chrono_literals;

constexpr ClusterId kCluster{{1, 2}};

class StateCopies : public ::testing::Test {
 protected:
  StateCopies() {
    std::string pattern = ::testing::TempDir() + "patronus-states-XXXXXX";
    home_ = ::mkdtemp(pattern.data());
    objects_ = open_file_objects(home_ + "/target");
    store("7-0123456789abcdef.snapshot", "whole");
    store("recent/12-0123456789abcdef/000000", "first, ");
    store("recent/12-0123456789abcdef/000001", "second");
    store("recent/12-0123456789abcdef.parts", "2");
    store("20-0123456789abcdef/000000", "an interrupted upload");
  }
  void TearDown() override { std::filesystem::remove_all(home_); }

  void store(const std::string& name, const std::string& content) {
    ASSERT_EQ(objects_->write(folder_ + name, content).message(), "");
  }
  std::vector<StateObject> listed() { return *list_states(*objects_, kCluster, "a"); }
  Result<> fetch(const StateObject& state) { return get_state(*objects_, state, home_ + "/fetched"); }

  const std::string folder_ = kCluster.hex() + "/a/state/";
  std::string home_;
  std::unique_ptr<Objects> objects_;
};

TEST_F(StateCopies, ComeBackFromPartsAndFromOneObjectLatestFirst) {
  std::vector<std::string> found;
  for (const StateObject& state : listed()) {
    ASSERT_EQ(fetch(state).message(), "");
    std::ifstream file(home_ + "/fetched");
    found.push_back(std::to_string(state.index.value) + ": " +
                    std::string(std::istreambuf_iterator<char>(file), {}));
  }
  EXPECT_EQ(found, (std::vector<std::string>{"12: first, second", "7: whole"}));
}

TEST_F(StateCopies, AreCorruptWithoutAPartOrTheNumberOfParts) {
  for (const char* parts : {"3", ""}) {
    store("recent/12-0123456789abcdef.parts", parts);
    EXPECT_TRUE(fetch(listed().front()).is(ErrorKind::kCorrupt)) << parts;
  }
}

TEST_F(StateCopies, SayUntilWhenTheirKeysWereCurrent) {
  EXPECT_EQ(read_latest(*objects_, kCluster, "a").name, "");
  store("latest", "some/name 0123 5000\n");
  EXPECT_EQ(read_latest(*objects_, kCluster, "a").name, "some/name");
  EXPECT_EQ(read_latest(*objects_, kCluster, "a").keys_ms, 5'000);
  store("latest", "some/name 0123");
  EXPECT_EQ(read_latest(*objects_, kCluster, "a").name, "");
}

}  // namespace
}  // namespace patronus::backup::states_test
