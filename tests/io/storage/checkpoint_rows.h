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

// Writes a store as cluster versions 1 and 2 did, with its rows in an LMDB table.
inline void write_table(const std::string& path, const Rows& rows, const CheckpointInfo& info) {
  std::filesystem::remove(path);
  std::filesystem::remove(path + "-lock");
  MDB_env* environment = nullptr;
  MDB_txn* transaction = nullptr;
  ASSERT_FALSE(mdb_env_create(&environment) || mdb_env_set_maxdbs(environment, 2) ||
               mdb_env_set_mapsize(environment, kMapBytes) ||
               mdb_env_open(environment, path.c_str(), MDB_NOSUBDIR, 0600) ||
               mdb_txn_begin(environment, nullptr, 0, &transaction));
  const auto put = [&](const char* name, std::string_view key, std::string_view value) {
    MDB_dbi table = 0;
    MDB_val stored_key = lmdb_value(key);
    MDB_val stored_value = lmdb_value(value);
    EXPECT_FALSE(mdb_dbi_open(transaction, name, MDB_CREATE, &table) ||
                 mdb_put(transaction, table, &stored_key, &stored_value, 0));
  };
  for (const auto& [key, value] : rows) put("rows", key, value);
  put("about", "about",
      encode_description({{info.incarnation, info.end, rows.size(), info.installed}, std::nullopt}));
  EXPECT_EQ(mdb_txn_commit(transaction), 0);
  mdb_env_close(environment);
}

}  // namespace patronus::checkpoint_rows
