#include "io/storage/file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "io/storage/limits.h"
#include "tests/io/storage/checkpoint_rows.h"

namespace patronus::file_test {
namespace {

using checkpoint_rows::TemporaryDirectory;

constexpr size_t kBytes = 3 * limits::kFreedBetweenSyncs + 1;

File large_file(const std::string& path) {
  File file = std::get<File>(File::open(path, O_RDWR | O_CREAT));
  EXPECT_FALSE(file.write_at(kBytes - 1, "x"));
  return file;
}

TEST(File, ClosingInStepsKeepsAFileThatHasAName) {
  const TemporaryDirectory directory;
  File file = large_file(directory.checkpoint_store());
  file.close_in_steps();
  EXPECT_FALSE(file.is_open());
  EXPECT_EQ(std::filesystem::file_size(directory.checkpoint_store()), kBytes);
}

TEST(File, ClosingInStepsLeavesOneStepOfADeletedFile) {
  const TemporaryDirectory directory;
  File file = large_file(directory.checkpoint_store());
  const File observer = std::get<File>(File::open(file.path(), O_RDONLY));
  ASSERT_FALSE(remove_file(file.path()));
  file.close_in_steps();
  struct stat info{};
  ASSERT_EQ(::fstat(observer.fd(), &info), 0);
  EXPECT_EQ(info.st_size, 1);
}

}  // namespace
}  // namespace patronus::file_test
