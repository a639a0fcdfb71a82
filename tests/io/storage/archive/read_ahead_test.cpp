// Objects that are fetched ahead are the right ones, whatever the caller reads or skips.
#include "io/storage/archive/read_ahead.h"

#include <gtest/gtest.h>

#include "io/storage/archive/archive_limits.h"
#include "sim/world/memory_objects.h"

namespace patronus::read_ahead_test {
namespace {

// The content of an object says which connection has read it.
class ArchiveReadAhead : public ::testing::Test {
 protected:
  ArchiveReadAhead() {
    for (int i = 0; i < 100; ++i) {
      names_.push_back(std::to_string(i));
      direct_.all[names_.back()] = "direct " + names_.back();
      remote_.all[names_.back()] = "ahead " + names_.back();
    }
  }
  std::string read(const std::string& name) {
    const auto result = objects_.read(name, limits::kArchiveObjectBytesMax);
    return result.ok() ? result->value_or("missing") : result.message();
  }

  std::vector<std::string> names_;
  sim::MemoryObjects direct_;
  sim::MemoryObjects remote_;
  archive::ReadAhead objects_{direct_, [this] { return std::make_unique<sim::MemoryObjects>(remote_); }};
};

TEST_F(ArchiveReadAhead, OtherThreadsFetchWhatIsExpected) {
  EXPECT_EQ(read("0"), "direct 0");
  objects_.expect(names_);
  for (const std::string& name : names_) EXPECT_EQ(read(name), "ahead " + name);
  EXPECT_EQ(read("99"), "direct 99");
}

TEST_F(ArchiveReadAhead, GoesOnAfterObjectsThatAreSkipped) {
  objects_.expect(names_);
  EXPECT_EQ(read("3"), "ahead 3");
  EXPECT_EQ(read("1"), "direct 1");
  EXPECT_EQ(read("4"), "ahead 4");
  EXPECT_EQ(read("50"), "direct 50");
  EXPECT_EQ(read("51"), "ahead 51");
}

TEST_F(ArchiveReadAhead, ForgetsWhatWasExpectedBefore) {
  objects_.expect(names_);
  objects_.expect({"7", "8"});
  EXPECT_EQ(read("0"), "direct 0");
  EXPECT_EQ(read("8"), "ahead 8");
}

TEST_F(ArchiveReadAhead, PassesOnMissingObjectsAndRepeatsFailedReadsDirectly) {
  remote_.all["large"].resize(limits::kArchiveObjectBytesMax + 1);
  remote_.all["2"] = direct_.all["large"] = remote_.all["large"];
  objects_.expect({"none", "large", "1", "2"});
  EXPECT_EQ(read("none"), "missing");
  EXPECT_EQ(read("large"), "large is too large");
  EXPECT_EQ(read("1"), "ahead 1");
  EXPECT_EQ(read("2"), "direct 2");
}

}  // namespace
}  // namespace patronus::read_ahead_test
