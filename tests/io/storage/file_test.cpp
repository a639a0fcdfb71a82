#include "io/storage/file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "io/storage/limits.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/checkpoint_rows.h"
#include "tests/io/storage/plain_files.h"

namespace patronus::file_test {
namespace {

using checkpoint_rows::TemporaryDirectory;

constexpr size_t kBytes = 3 * limits::kFreedBetweenSyncs + 1;

File large_file(const std::string& path) {
  File file = *File::open(path, O_RDWR | O_CREAT);
  EXPECT_EQ(file.write_at(kBytes - 1, "x").message(), "");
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
  const File observer = *File::open(file.path(), O_RDONLY);
  ASSERT_EQ(remove_file(file.path()).message(), "");
  file.close_in_steps();
  struct stat info{};
  ASSERT_EQ(::fstat(observer.fd(), &info), 0);
  EXPECT_EQ(info.st_size, 1);
}

TEST(SmallFile, IsReplacedAsAWholeOrNotAtAll) {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/note";
  const auto read = [&](size_t bytes_max) { return *read_if_there(path, bytes_max); };
  EXPECT_EQ(read(10), std::nullopt);
  for (const std::string text : {"a long text", "short", ""}) {
    EXPECT_EQ(replace_file(directory.path(), "note", text).message(), "");
    const FullDisk full(path + ".new");
    EXPECT_FALSE(replace_file(directory.path(), "note", "lost").ok());
    EXPECT_EQ(read(100), text);
    EXPECT_EQ(read(3), text.substr(0, 3));
  }
}

TEST(SmallFile, MayBeRemovedTwiceButRenamedOnlyOnce) {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/note";
  test::put_file(path, "text");
  EXPECT_EQ(rename_file(path, path + "2").message(), "");
  EXPECT_FALSE(rename_file(path, path + "2").ok());
  EXPECT_EQ(test::content_of(path + "2"), "text");
  EXPECT_TRUE(remove_file(path + "2").ok() && !std::filesystem::exists(path + "2") &&
              remove_file(path + "2").ok());
  EXPECT_FALSE(sync_directory(path).ok());
  EXPECT_EQ(sync_directory(directory.path()).message(), "");
  EXPECT_FALSE(has_less_room(path, 1));
  EXPECT_TRUE(has_less_room(path, uint64_t{1} << 62));
}

}  // namespace
}  // namespace patronus::file_test
