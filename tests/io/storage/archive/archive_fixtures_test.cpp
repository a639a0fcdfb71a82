// The archives that releases have written (tests/tools/write_archive.cpp) give the same states today.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "io/protocols/auth/openssl_crypto.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::archive_fixtures_test {
namespace {

using namespace archived_history;

TEST(ArchiveFixtures, EachRevisionOfEachReleaseIsRestored) {
  EXPECT_TRUE(std::filesystem::exists(PATRONUS_FIXTURES "/next/archive"));
  auth::OpensslCrypto secret(kFixtureSecret);
  for (const auto& release : std::filesystem::directory_iterator(PATRONUS_FIXTURES)) {
    const std::filesystem::path folder = release.path() / "archive";
    if (!std::filesystem::is_directory(folder)) continue;
    SCOPED_TRACE(folder.string());
    backup::Target target;
    target.path = folder.string();
    const std::unique_ptr<backup::Objects> objects = backup::open_objects(target);
    archive::Archive archive(*objects, kCluster, {archive::key_of(secret)});
    std::ifstream states(folder / "states.txt");
    uint64_t revision = 0;
    int64_t wall_ms = 0;
    uint64_t hash = 0;
    while (states >> revision >> wall_ms >> hash) {
      for (const archive::Point& point : {archive::Point{.at_ms = wall_ms}, {.revision = Index{revision}}}) {
        const auto result = replay_to(archive, point);
        ASSERT_TRUE(result.ok()) << result.message();
        EXPECT_EQ(result->state_hash, hash) << revision;
      }
    }
    const archive::Verification found = archive::verify(archive, SIZE_MAX, {});
    EXPECT_TRUE(found.ok) << found.detail;
    EXPECT_EQ(found.revision, Index{revision});
  }
}

}  // namespace
}  // namespace patronus::archive_fixtures_test
