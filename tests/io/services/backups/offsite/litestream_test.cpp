// Only the version of Litestream whose commands and files we know is used.
#include "io/services/backups/offsite/litestream.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "io/services/backups/offsite/generation_files.h"

namespace patronus::backup::litestream_test {
namespace {

// What `unsupported` says of a program that prints this as its version.
std::string judged(const std::string& version, int code = 0) {
  const std::filesystem::path program = std::filesystem::path(testing::TempDir()) / "some-litestream";
  std::ofstream(program) << "#!/bin/sh\necho '" << version << "'\nexit " << code << "\n";
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  return check_litestream(program.string()).message();
}

TEST(LitestreamProgram, IsOfTheVersionThatIsKnown) {
  EXPECT_EQ(judged("v0.3.13"), "");
  EXPECT_EQ(judged("v0.3.14"), "");
  EXPECT_EQ(judged("0.3.9"), "");
  EXPECT_EQ(judged("(development build)"), "");
  for (const char* other : {"v0.5.10", "0.4.0", "v1.3.0", "v0.30.1"}) {
    const std::string fault = judged(other);
    EXPECT_NE(fault.find(other), std::string::npos) << fault;
    EXPECT_NE(fault.find("install Litestream 0.3.13"), std::string::npos) << fault;
  }
  EXPECT_NE(judged("", 1), "");
  EXPECT_NE(check_litestream("/no/such/litestream").message().find("command not found"), std::string::npos);
}

Listing named(const std::vector<std::string>& names, const std::string& ending) {
  Listing listing;
  for (const std::string& name : names) listing.objects.push_back({name + ending, 1});
  return listing;
}

// Litestream itself refuses a generation if it was ended while it deleted the segments of an old index.
TEST(GenerationFiles, HalfAnOldIndexDoesNotMatter) {
  const std::vector<Chain> chains = chains_of(named({"00000003"}, ".snapshot.lz4"),
                                              named({"00000002_00001000", "00000003_00000000"}, ".wal.lz4"));
  ASSERT_EQ(chains.size(), 1U);
  EXPECT_EQ(chains[0].segments, std::vector<std::string>{"wal/00000003_00000000.wal.lz4"});
  EXPECT_EQ(chains[0].after_gap, "");
}

TEST(GenerationFiles, ARestoreStopsAfterItsSnapshotAndBeforeAGap) {
  const std::vector<Chain> chains =
      chains_of(named({"00000001", "0000000a"}, ".snapshot.lz4"),
                named({"00000001_00000000", "00000001_00001038", "00000002_00000000", "00000002_00001038",
                       "00000004_00000000", "00000002_00002050.wal.lz4.tmp"},
                      ".wal.lz4"));
  ASSERT_EQ(chains.size(), 2U);
  EXPECT_EQ(chains[0].stops, (std::vector<Chain::Stop>{{0, 10}}));
  EXPECT_EQ(chains[1].stops, (std::vector<Chain::Stop>{{0, 1}, {2, 1}, {3, 2}, {4, 2}}));
  EXPECT_EQ(chains[1].after_gap, "wal/00000004_00000000.wal.lz4");
}

}  // namespace
}  // namespace patronus::backup::litestream_test
