// States of a cluster of two nodes, one that gives snapshots and one that takes them.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/state/store.h"
#include "tests/io/storage/checkpoint_rows.h"

namespace patronus::stored_states {

inline constexpr ClusterId kCluster{{1, 2}};
inline constexpr Incarnation kGiver{5};
inline constexpr Incarnation kTaker{6};
using checkpoint_rows::kMapBytes;

inline Configuration configuration() {
  return {kCluster, {{"a", kGiver, "", "", MemberState::kVoter}, {"b", kTaker, "", "", MemberState::kVoter}}};
}

// The state after this number of entries.
inline Store state_of(uint64_t entries) {
  Store store;
  (void)store.apply(
      {Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(configuration()))});
  for (uint64_t i = 2; i <= entries; ++i) {
    const PutOp put{"n", "key " + std::to_string(i), Blob(std::string(1000, 'v')), "", std::nullopt};
    const Command command{{kGiver, i, i}, {}, put, {}};
    (void)store.apply({Index{i}, Term{1}, EntryKind::kCommand, {}, Blob(encode_command(command))});
  }
  return store;
}

inline void write_checkpoint(const std::string& path, Incarnation incarnation, const Store& store) {
  Result<CheckpointStore> opened = CheckpointStore::open(path, kMapBytes);
  auto& checkpoint_store = *opened;
  ASSERT_EQ(checkpoint_store.begin().message(), "");
  std::vector<Row> rows;
  store.for_each_row(
      [&](std::string_view key, const RowValue& value) { rows.push_back({std::string(key), value}); });
  ASSERT_EQ(checkpoint_store.write(rows).message(), "");
  ASSERT_EQ(checkpoint_store.commit(incarnation, {store.base(), store.hash()}).message(), "");
}

}  // namespace patronus::stored_states
