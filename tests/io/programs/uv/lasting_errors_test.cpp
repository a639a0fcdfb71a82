// Which errors of a node become part of its report.
#include "io/programs/uv/lasting_errors.h"

#include <gtest/gtest.h>

#include <chrono>

namespace patronus::uv::lasting_errors_test {
namespace {

Instant at(int seconds) { return Instant{} + std::chrono::seconds(seconds); }

TEST(LastingErrors, AnErrorCountsFromItsFifthSecondUntilItIsResolved) {
  LastingErrors errors;
  errors.set("port", "in use", at(0), "redis");
  errors.set("port", "still in use", at(4), "redis");
  EXPECT_TRUE(errors.lasting(at(4)).empty());
  errors.set("port", "", at(5), "etcd");
  EXPECT_EQ(errors.lasting(at(5))["port"], "still in use");
  EXPECT_EQ(errors.lasting(at(1'000)).size(), 1U);
  errors.set("port", "", at(1'000), "redis");
  EXPECT_TRUE(errors.lasting(at(1'000)).empty());
}

TEST(LastingErrors, AFailedOperationCountsOnlyWhileItKeepsFailing) {
  LastingErrors errors;
  errors.note_failure("copy", "failed", at(0));
  EXPECT_TRUE(errors.lasting(at(9)).empty());
  errors.note_failure("copy", "failed", at(10));
  EXPECT_EQ(errors.lasting(at(70)).size(), 1U);
  EXPECT_TRUE(errors.lasting(at(71)).empty());
  errors.note_failure("copy", "failed", at(100));
  EXPECT_TRUE(errors.lasting(at(110)).empty());
}

}  // namespace
}  // namespace patronus::uv::lasting_errors_test
