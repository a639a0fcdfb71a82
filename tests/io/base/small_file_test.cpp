#include "io/base/small_file.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <string>

namespace patronus::small_file_test {
namespace {

class SmallFile : public ::testing::Test {
 protected:
  SmallFile() {
    std::string pattern = ::testing::TempDir() + "small-file-XXXXXX";
    directory_ = ::mkdtemp(pattern.data());
  }
  ~SmallFile() override { std::filesystem::remove_all(directory_); }

  std::string directory_;
};

TEST_F(SmallFile, IsReadUpToTheLimit) {
  const std::string path = directory_ + "/file";
  std::ofstream(path, std::ios::binary) << std::string(20'000, '\0');
  EXPECT_EQ(*read_small_file(path, 20'000), std::string(20'000, '\0'));
  EXPECT_EQ(read_small_file(path, 19'999).failure(), errno_error(EFBIG));
}

TEST_F(SmallFile, IsARegularFile) {
  EXPECT_EQ(read_small_file(directory_ + "/none", 1).failure(), errno_error(ENOENT));
  EXPECT_TRUE(read_small_file(directory_ + "/none", 1).is(ErrorKind::kNotFound));
  EXPECT_EQ(read_small_file(directory_, 1).failure(), errno_error(EISDIR));
  const std::string pipe = directory_ + "/pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  EXPECT_EQ(read_small_file(pipe, 1).failure(), errno_error(EINVAL));
}

}  // namespace
}  // namespace patronus::small_file_test
