// The file that names a committed entry. It is never synced, so it may have any content.
#include "io/storage/log/commit_note.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace patronus::commit_note_test {
namespace {

TEST(CommitNote, CountsOnlyIfItIsWholeAndOfThisDataDirectory) {
  std::string directory = testing::TempDir() + "commit-note-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const std::string file = directory + "/" + std::string(kCommitNoteName);
  const auto noted = [&](uint64_t incarnation) {
    return read_commit_note(directory, Incarnation{incarnation}).index.value;
  };
  EXPECT_EQ(noted(7), 0U);
  ASSERT_EQ(write_commit_note(directory, Incarnation{7}, {Index{50}, Term{3}}).message(), "");
  EXPECT_EQ(noted(7), 50U);
  EXPECT_EQ(read_commit_note(directory, Incarnation{7}).term, Term{3});
  EXPECT_EQ(noted(8), 0U);
  std::fstream(file).seekp(8).put('\x33');
  EXPECT_EQ(noted(7), 0U) << "a changed index";
  std::filesystem::resize_file(file, 10);
  EXPECT_EQ(noted(7), 0U);
  std::filesystem::resize_file(file, 100'000);
  EXPECT_EQ(noted(7), 0U);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace patronus::commit_note_test
