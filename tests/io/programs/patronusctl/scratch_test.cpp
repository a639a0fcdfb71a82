// Temporary directories of killed processes don't stay forever.
#include "io/programs/patronusctl/base/scratch.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace patronus::ctl::scratch_test {
namespace {

namespace fs = std::filesystem;

TEST(ScratchDirectory, TheNextOneDeletesWhatAKilledProcessLeft) {
  const fs::path home = fs::path(testing::TempDir()) / "scratch-test";
  fs::remove_all(home);
  const fs::path left = home / "patronus-scratch-AbCd12";
  const fs::path others[] = {home / "patronus-e2e-AbCd12", home / "patronus-scratch-of-mine"};
  fs::create_directories(left);
  std::ofstream(left / "restored.db") << "a copy of the database";
  for (const fs::path& other : others) fs::create_directories(other);
  {
    const Scratch first(home.string());
    EXPECT_FALSE(fs::exists(left));
    // One that is in use stays.
    const Scratch second(home.string());
    EXPECT_TRUE(fs::exists(first.path()));
    EXPECT_TRUE(fs::exists(second.path()));
    EXPECT_NE(first.path(), second.path());
  }
  for (const fs::path& other : others) EXPECT_TRUE(fs::exists(other)) << other;
  EXPECT_EQ(std::distance(fs::directory_iterator(home), fs::directory_iterator()), 2);
  fs::remove_all(home);
}

}  // namespace
}  // namespace patronus::ctl::scratch_test
