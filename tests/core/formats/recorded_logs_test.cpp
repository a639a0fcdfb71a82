// apply() does with each entry of a release's logs what that release did.
#include <gtest/gtest.h>

#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "tests/core/formats/recorded_log.h"

namespace patronus::formats::recorded_logs_test {
namespace {

// Returns the version at which it ends.
protocol::Version replay(const RecordedLog& log) {
  LimitedStore limited(log.low_limits);
  Store& store = limited.store;
  for (const RecordedLog::Step& step : log.steps) {
    const protocol::Version version = store.version();
    const Applied applied = store.apply(step.entry);
    const bool is_same_state = store.hash() == step.state_hash;
    if (is_same_state && digest_of(applied) == step.result_digest) continue;
    ADD_FAILURE() << "entry " << step.entry.index.value << ", at version " << version << ", gives another "
                  << (is_same_state ? "result" : "state")
                  << "; see 'A change of a format' in ARCHITECTURE.md\n"
                  << "entry: " << testing::PrintToString(std::string(step.entry.payload.view())) << "\n"
                  << "result now: " << testing::PrintToString(visible_part(applied.result));
    break;
  }
  return store.version();
}

TEST(RecordedLogs, GiveTheStatesAndResultsOfTheirRelease) {
  std::set<protocol::Version> versions;
  for (const auto& file : std::filesystem::recursive_directory_iterator(PATRONUS_FIXTURES)) {
    if (file.path().parent_path().filename() != "logs") continue;
    SCOPED_TRACE(file.path().string());
    const std::optional<RecordedLog> log = read_log(file.path());
    ASSERT_TRUE(log);
    versions.insert(replay(*log));
  }
  for (protocol::Version version = protocol::kOldest; version <= protocol::kNewest; ++version)
    EXPECT_TRUE(versions.contains(version)) << "no log ends at version " << version;
}

}  // namespace
}  // namespace patronus::formats::recorded_logs_test
