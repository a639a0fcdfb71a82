// A restore doesn't use an older copy because the latest can't be read at the moment.
#include "io/services/backups/offsite/fetch_copies.h"
#include "core/base/result.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace patronus::backup::fetch_copies_test {
namespace {

namespace fs = std::filesystem;

class FetchCopies : public ::testing::Test {
 protected:
  FetchCopies() {
    fs::remove_all(home_);
    fs::create_directories(home_ / "scratch");
    const fs::path snapshots =
        home_ / "target" / ClusterId{{7, 8}}.hex() / "n1/generations/0123456789abcdef/snapshots";
    fs::create_directories(snapshots);
    std::ofstream(snapshots / "00000000.snapshot.lz4") << "x";
  }
  ~FetchCopies() override { fs::remove_all(home_); }

  // The error if Litestream fails with this for node n1, and there is nothing of n2.
  std::string fault_after(const std::string& failure, bool needs_all) {
    const fs::path program = home_ / "litestream";
    std::ofstream(program) << "#!/bin/sh\n"
                           << "[ \"$1\" = version ] && { echo v0.3.13; exit 0; }\n"
                           << "echo '" << failure << "'\nexit 1\n";
    fs::permissions(program, fs::perms::owner_all);
    CopyRequest wanted;
    wanted.target = *parse_target("file://" + (home_ / "target").string());
    wanted.cluster = ClusterId{{7, 8}};
    wanted.nodes = {"n1", "n2"};
    wanted.file = (home_ / "state").string();
    wanted.scratch = (home_ / "scratch").string();
    wanted.litestream = program.string();
    wanted.needs_all = needs_all;
    wanted.say = [this](const std::string& line) { said_ += line + "\n"; };
    return fetch_copies(open_objects(wanted.target).get(), wanted).message();
  }

  fs::path home_ = fs::path(testing::TempDir()) / "fetch-copies";
  std::string said_;
};

TEST_F(FetchCopies, ACopyThatCannotBeReadNowEndsTheRestore) {
  const std::string fault = fault_after("no space left on device", true);
  EXPECT_NE(fault.find("node n1 can't be read"), std::string::npos) << fault;
  EXPECT_NE(fault.find("no space left on device"), std::string::npos) << fault;
  EXPECT_EQ(said_, "");
}

TEST_F(FetchCopies, ADamagedCopyIsPassedOver) {
  const std::string fault = fault_after("panic: makechan: size out of range", true);
  EXPECT_TRUE(fault.starts_with("no backup of cluster")) << fault;
  EXPECT_NE(said_.find("skipped node n1"), std::string::npos) << said_;
  EXPECT_NE(said_.find("skipped node n2"), std::string::npos) << said_;
}

TEST_F(FetchCopies, APartialRestoreUsesWhatCanBeRead) {
  const std::string fault = fault_after("no space left on device", false);
  EXPECT_TRUE(fault.starts_with("no backup of cluster")) << fault;
  EXPECT_NE(said_.find("skipped node n1"), std::string::npos) << said_;
}

}  // namespace
}  // namespace patronus::backup::fetch_copies_test
