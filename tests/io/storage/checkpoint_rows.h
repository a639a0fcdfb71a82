// Checkpoint stores in a temporary directory.
#pragma once

#include <gtest/gtest.h>

#include <signal.h>

#include <filesystem>
#include <map>
#include <stdexcept>
#include <string>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/load_state.h"
#include "tests/no_descriptors.h"

namespace patronus::checkpoint_rows {

using namespace std::chrono_literals;

inline constexpr Incarnation kDirectory{9};
inline constexpr size_t kMapBytes = 64 * limits::kMiB;
using Rows = std::map<std::string, std::string>;

class TemporaryDirectory {
 public:
  TemporaryDirectory() {
    std::string pattern = ::testing::TempDir() + "patronus-image-XXXXXX";
    path_ = ::mkdtemp(pattern.data());
  }
  ~TemporaryDirectory() { std::filesystem::remove_all(path_); }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  std::string checkpoint_store() const { return checkpoint_path(path_); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

inline CheckpointStore open(const std::string& path, size_t map_bytes = kMapBytes) {
  Result<CheckpointStore> opened = CheckpointStore::open(path, map_bytes);
  if (!opened.ok()) throw std::runtime_error(opened.message());
  return std::move(*opened);
}

inline std::optional<CheckpointInfo> about(CheckpointStore& checkpoint_store) {
  Result<std::optional<CheckpointInfo>> read = checkpoint_store.about();
  if (!read.ok()) throw std::runtime_error(read.message());
  return *read;
}

inline Rows rows_of(CheckpointStore& checkpoint_store) {
  Rows rows;
  const Result<> done = checkpoint_store.read([&](std::string_view key, std::string_view value) -> Result<> {
    rows.emplace(key, value);
    return {};
  });
  if (!done.ok()) throw std::runtime_error(done.message());
  return rows;
}

inline CheckpointEnd end_at(uint64_t index) { return {{Index{index}, Term{1}, {1, 2}, {}, {}}, index * 31}; }

}  // namespace patronus::checkpoint_rows
