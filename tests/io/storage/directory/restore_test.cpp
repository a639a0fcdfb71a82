// A snapshot is restored into an empty data directory, and an interrupted restore can be repeated.
#include "io/storage/directory/restore.h"
#include "core/base/result.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <variant>

#include "io/storage/directory/bootstrap_note.h"
#include "tests/io/storage/some_snapshot.h"

namespace patronus::restore_test {
namespace {

namespace fs = std::filesystem;

class RestoreTest : public ::testing::Test {
 protected:
  RestoreTest() {
    std::string pattern = (fs::temp_directory_path() / "patronus-restore-XXXXXX").string();
    directory_ = ::mkdtemp(pattern.data());
    options_.file = directory_ + "/snapshot";
    options_.directory = directory_ + "/data";
    options_.incarnation = Incarnation{5};
    options_.cluster = ClusterId{{3, 4}};
    std::ofstream(options_.file, std::ios::binary) << some_snapshot(20).first;
  }
  ~RestoreTest() override { fs::remove_all(directory_); }

  void put_remains() const { std::ofstream(options_.directory + "/remains") << "half of a state"; }
  std::string fault() const {
    const Result<SnapshotSummary> restored = restore_snapshot(options_);
    return restored.message();
  }

  std::string directory_;
  RestoreOptions options_;
};

TEST_F(RestoreTest, TheNodeFoundsTheNewCluster) {
  EXPECT_EQ(fault(), "");
  EXPECT_FALSE(has_restore_note(options_.directory));
  const auto cluster = read_founding_note(options_.directory);
  EXPECT_EQ(*cluster, options_.cluster);
}

TEST_F(RestoreTest, DataIsNeverReplaced) {
  fs::create_directory(options_.directory);
  put_remains();
  EXPECT_NE(fault().find("is not empty (remains)"), std::string::npos) << fault();
  EXPECT_EQ(data_in(options_.directory), "remains");
}

TEST_F(RestoreTest, AnInterruptedRestoreIsRepeated) {
  fs::create_directory(options_.directory);
  ASSERT_EQ(write_restore_note(options_.directory, ClusterId{{7, 8}}).message(), "");
  put_remains();
  EXPECT_TRUE(was_restoring(options_.directory, ClusterId{{7, 8}}));
  EXPECT_FALSE(was_restoring(options_.directory, options_.cluster));
  EXPECT_EQ(fault(), "");
  EXPECT_FALSE(has_restore_note(options_.directory));
  EXPECT_FALSE(fs::exists(options_.directory + "/remains"));
}

// A node's own restore is claimed only once its directory is locked and empty. If that fails, it tries again.
TEST_F(RestoreTest, TheNoteStaysIfTheNodeTriesAgain) {
  fs::create_directory(options_.directory);
  put_remains();
  int claims = 0;
  options_.before_writing = [&]() -> Result<> {
    ++claims;
    return Error::failed("the target is not reached");
  };
  EXPECT_NE(fault().find("is not empty"), std::string::npos);
  EXPECT_EQ(claims, 0);
  fs::remove(options_.directory + "/remains");
  EXPECT_EQ(fault(), "the target is not reached");
  EXPECT_TRUE(was_restoring(options_.directory, options_.cluster));
  EXPECT_EQ(data_in(options_.directory), "");
  put_remains();
  EXPECT_EQ(drop_interrupted_restore(options_.directory).message(), "");
  EXPECT_EQ(data_in(options_.directory), "");
  EXPECT_FALSE(has_restore_note(options_.directory));
}

}  // namespace
}  // namespace patronus::restore_test
