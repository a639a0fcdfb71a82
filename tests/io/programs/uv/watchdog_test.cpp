// The watchdog that ends a hanging process.
#include <gtest/gtest.h>

#include <condition_variable>
#include <mutex>
#include <thread>

#include "io/programs/uv/watchdog.h"

namespace patronus::watchdog_test {
namespace {

using namespace std::chrono_literals;

// Only a hang takes this long.
constexpr auto kPatience = 120s;

// Counts the watchdog's alarms, and lets a test wait for one.
class Barks {
 public:
  void bark() {
    const std::lock_guard lock(mutex_);
    ++count_;
    wakeup_.notify_all();
  }
  bool wait() {
    std::unique_lock lock(mutex_);
    return wakeup_.wait_for(lock, kPatience, [this] { return count_ > 0; });
  }
  int count() {
    const std::lock_guard lock(mutex_);
    return count_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable wakeup_;
  int count_ = 0;
};

TEST(Watchdog, BarksWhenItIsNotPatted) {
  Barks barks;
  uv::Watchdog dog(50ms, [&] { barks.bark(); });
  EXPECT_TRUE(barks.wait());
}

// A second watchdog that is never reset proves that enough time has passed, however slow this machine is.
TEST(Watchdog, IsQuietAsLongAsItIsPatted) {
  Barks quiet;
  Barks loud;
  {
    uv::Watchdog patted(1s, [&] { quiet.bark(); });
    uv::Watchdog silent(1200ms, [&] { loud.bark(); });
    while (loud.count() == 0) {
      patted.pat();
      std::this_thread::yield();
    }
    EXPECT_EQ(quiet.count(), 0);
  }
}

TEST(Watchdog, BarksOnceThePattingStops) {
  Barks barks;
  uv::Watchdog dog(50ms, [&] { barks.bark(); });
  for (int i = 0; i < 100; ++i) dog.pat();
  EXPECT_TRUE(barks.wait());
}

// A watchdog with a long timeout must not delay the end of the process. If it does, this test hangs.
TEST(Watchdog, GoesAtOnceWhenItIsToldTo) {
  Barks barks;
  {
    uv::Watchdog dog(1h, [&] { barks.bark(); });
  }
  EXPECT_EQ(barks.count(), 0);
}

}  // namespace
}  // namespace patronus::watchdog_test
