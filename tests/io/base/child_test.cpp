#include "io/base/child.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <csignal>

namespace patronus::child_test {
namespace {

constexpr std::chrono::seconds kPatience{50};

TEST(Child, SaysWhyAProgramCantBeRun) {
  const Result<Ended> missing = run_child({"no-such-program"}, kPatience);
  EXPECT_TRUE(missing.is(ErrorKind::kNotFound));
  EXPECT_EQ(missing.message(), "can't run no-such-program: command not found");
  EXPECT_EQ(run_child({"/dev/null"}, kPatience).message(), "can't run /dev/null: Permission denied");
}

TEST(Child, TellsASignalFromAnExitCode) {
  EXPECT_EQ(run_child({"sh", "-c", "exit 127"}, kPatience)->code, 127);
  EXPECT_EQ(run_child({"sh", "-c", "exit 137"}, kPatience)->signal, 0);
  EXPECT_EQ(run_child({"sh", "-c", "kill -9 $$"}, kPatience)->signal, SIGKILL);
}

TEST(Child, KeepsTheEndOfALongOutput) {
  const Ended ended = *run_child({"seq", "100000"}, kPatience, {}, {.output_bytes_max = 100});
  EXPECT_TRUE(ended.output.ends_with("\n99999\n100000\n"));
  EXPECT_LE(ended.output.size(), 200U);
}

TEST(Child, IsEndedOnRequestWhileItWritesWithoutEnd) {
  std::atomic<bool> is_stopping = false;
  const auto stop = [&] { is_stopping = true; };
  EXPECT_TRUE(run_child({"yes"}, kPatience, stop, {.is_stopping = &is_stopping}).is(ErrorKind::kCancelled));
}

}  // namespace
}  // namespace patronus::child_test
