// Whole files and small log segments for tests, and waiting for the threads that write files.
#pragma once

#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "core/base/ceiling.h"

namespace patronus::test {

// Empty if there is no such file.
inline std::string content_of(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}
inline void put_file(const std::string& path, const std::string& content) {
  std::ofstream(path, std::ios::binary) << content;
}

// While this exists, the log's segments have this size.
class SegmentSize {
 public:
  explicit SegmentSize(size_t bytes) {
    low_[static_cast<size_t>(Ceiling::kSegmentBytes)] = bytes;
    ceilings.set(&low_);
  }
  ~SegmentSize() { ceilings.set(nullptr); }
  SegmentSize(const SegmentSize&) = delete;
  SegmentSize& operator=(const SegmentSize&) = delete;

 private:
  Ceilings low_{};
};

// Calls `take` until its result converts to true, and returns that result. Throws if a thread hangs.
template <typename Take>
auto eventually(const Take& take) {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (std::chrono::steady_clock::now() < give_up) {
    if (auto taken = take()) return taken;
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
  throw std::runtime_error("a thread hangs");
}

}  // namespace patronus::test
