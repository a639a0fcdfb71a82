#include "io/programs/uv/memory_limit.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace patronus::uv::memory_limit_test {
namespace {

class MemoryLimit : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& line) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << line << "\n";
  }

  const std::string root_ = testing::TempDir() + "memory-limit-" + std::to_string(::getpid());
};

TEST_F(MemoryLimit, IsTheLowestOfTheGroupAndThoseAboveIt) {
  EXPECT_EQ(control_group_memory(root_), std::nullopt);
  write("/proc/self/cgroup", "0::/system.slice/patronusd.service");
  write("/sys/fs/cgroup/system.slice/patronusd.service/memory.max", "max");
  EXPECT_EQ(control_group_memory(root_), std::nullopt);
  write("/sys/fs/cgroup/system.slice/memory.max", "2000");
  write("/sys/fs/cgroup/memory.max", "3000");
  EXPECT_EQ(control_group_memory(root_), 2000U);
}

TEST_F(MemoryLimit, OfAContainerInVersionOneIsThatOfTheTopmostGroup) {
  write("/proc/self/cgroup", "5:cpu,cpuacct:/docker/1f\n4:memory:/docker/1f\n0::/");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000");
  EXPECT_EQ(control_group_memory(root_), 1000U);
}

}  // namespace
}  // namespace patronus::uv::memory_limit_test
