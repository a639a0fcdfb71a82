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

TEST(SmallFile, IsReplacedAsAWholeOrNotAtAll) {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/note";
  const auto read = [&](size_t bytes_max) { return std::get<0>(read_if_there(path, bytes_max)); };
  EXPECT_EQ(read(10), std::nullopt);
  for (const std::string text : {"a long text", "short", ""}) {
    EXPECT_EQ(replace_file(directory.path(), "note", text), std::nullopt);
    const FullDisk full(path + ".new");
    EXPECT_TRUE(replace_file(directory.path(), "note", "lost"));
    EXPECT_EQ(read(100), text);
    EXPECT_EQ(read(3), text.substr(0, 3));
  }
}

TEST(SmallFile, MayBeRemovedTwiceButRenamedOnlyOnce) {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/note";
  test::put_file(path, "text");
  EXPECT_FALSE(rename_file(path, path + "2"));
  EXPECT_TRUE(rename_file(path, path + "2"));
  EXPECT_EQ(test::content_of(path + "2"), "text");
  EXPECT_FALSE(remove_file(path + "2") || std::filesystem::exists(path + "2") || remove_file(path + "2"));
  EXPECT_TRUE(sync_directory(path));
  EXPECT_FALSE(sync_directory(directory.path()));
  EXPECT_FALSE(has_less_room(path, 1));
  EXPECT_TRUE(has_less_room(path, uint64_t{1} << 62));
}

}  // namespace
}  // namespace patronus::file_test
