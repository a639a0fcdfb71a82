// The archives that releases have written (tests/tools/write_archive.cpp) give the same states today.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "io/protocols/auth/openssl_crypto.h"
#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::archive_fixtures_test {
namespace {

using namespace archived_history;

constexpr int64_t kYearMs = 365LL * 86'400'000;

void copy_folder(backup::Objects& from, const std::string& folder, sim::MemoryObjects& to) {
  const backup::Listing listed = *from.list(folder);
  for (const std::string& inner : listed.folders) copy_folder(from, folder + "/" + inner, to);
  for (const backup::Object& object : listed.objects)
    to.all[folder + "/" + object.name] = from.read(folder + "/" + object.name, SIZE_MAX)->value();
}

void restore_each_revision(bool is_merged) {
  EXPECT_TRUE(std::filesystem::exists(PATRONUS_FIXTURES "/next/archive"));
  auth::OpensslCrypto secret(kFixtureSecret);
  for (const auto& release : std::filesystem::directory_iterator(PATRONUS_FIXTURES)) {
    const std::filesystem::path folder = release.path() / "archive";
    if (!std::filesystem::is_directory(folder)) continue;
    SCOPED_TRACE(folder.string());
    backup::Target target;
    target.path = folder.string();
    sim::MemoryObjects objects;
    copy_folder(*backup::open_objects(target), kCluster.hex(), objects);
    archive::Archive archive(objects, kCluster, {archive::key_of(secret)});
    if (is_merged) {
      const size_t before = objects.all.size();
      for (const int64_t later_ms : {kYearMs, 2 * kYearMs})
        ASSERT_TRUE(archive::merge(archive, {{later_ms, 2 * kFirstWallMs + later_ms}}).ok());
      EXPECT_LT(objects.all.size(), before);
    }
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

TEST(ArchiveFixtures, EachRevisionOfEachReleaseIsRestored) { restore_each_revision(false); }
TEST(ArchiveFixtures, EachRevisionIsRestoredAfterMerging) { restore_each_revision(true); }

}  // namespace
}  // namespace patronus::archive_fixtures_test
