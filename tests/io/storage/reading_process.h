// Another process that reads a checkpoint store, as a copy of the state to a backup target does.
#pragma once

#include <gtest/gtest.h>

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <string>

#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"

namespace patronus::test {

// Is in the middle of reading from its construction until it is killed.
class ReadingProcess {
 public:
  ReadingProcess(const std::string& path, size_t map_bytes) {
    std::array<int, 2> told{};
    EXPECT_EQ(::pipe(told.data()), 0);
    child_ = ::fork();
    if (child_ == 0) {
      auto opened = CheckpointStore::open_to_read(path, map_bytes);
      auto* store = opened.if_ok();
      const auto stay = [&](std::string_view, std::string_view) -> Result<> {
        if (::write(told[1], "x", 1) == 1) ::pause();
        return Error::failed("woken");
      };
      if (store != nullptr) (void)store->read(stay);
      ::_exit(1);
    }
    ::close(told[1]);
    char byte = 0;
    EXPECT_EQ(::read(told[0], &byte, 1), 1) << "it can't read";
    ::close(told[0]);
  }
  ~ReadingProcess() { kill(); }
  ReadingProcess(const ReadingProcess&) = delete;
  ReadingProcess& operator=(const ReadingProcess&) = delete;

  void kill() {
    if (child_ <= 0) return;
    ::kill(child_, SIGKILL);
    ::waitpid(child_, nullptr, 0);
    child_ = 0;
  }

 private:
  pid_t child_ = 0;
};

}  // namespace patronus::test
