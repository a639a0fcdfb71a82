// Times as text.
#include "io/base/time_text.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace patronus::time_text_test {
namespace {

TEST(Times, AreInUtc) {
  EXPECT_EQ(rfc3339(1'801'396'801'005), "2027-01-31T12:00:01.005Z");
  EXPECT_EQ(rfc3339(-5), "1969-12-31T23:59:59.995Z");
  EXPECT_EQ(rfc3339_seconds(0), "1970-01-01T00:00:00Z");
}

RC_GTEST_PROP(Times, AreReadAsTheyAreWritten, ()) {
  const int64_t ms = *rc::gen::inRange<int64_t>(0, 4'102'444'800'000);
  RC_ASSERT(parse_time(rfc3339(ms)) == ms);
}

TEST(Times, SayTheirOffset) {
  EXPECT_EQ(parse_time("1970-01-01T00:00:01Z"), 1'000);
  EXPECT_EQ(parse_time("1970-01-01T01:00:00.25+01:00"), 250);
  EXPECT_EQ(parse_time("2026-02-28T23:59:59-00:30"), *parse_time("2026-03-01T00:29:59Z"));
  for (const char* wrong :
       {"", "latest", "2026-03", "2026-03-1", "2026-03-01T1:5Z", "infinite-future", "2026-03-01T12:00:00",
        "2026-02-29T00:00:00Z", "2026-03-01T24:00:00Z", "2026-03-01 12:00:00", "2026-03-01T12:00:00.Z",
        "2026-03-01T12:00:00Zx", "+2026-03-01T12:00:00Z"})
    EXPECT_FALSE(parse_time(wrong)) << wrong;
}

}  // namespace
}  // namespace patronus::time_text_test
