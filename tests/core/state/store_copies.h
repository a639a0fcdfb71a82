// Copies of a state: as the bytes of a snapshot, and loaded from its rows.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "core/base/result.h"
#include "core/state/store.h"
#include "io/storage/snapshot/format.h"

namespace patronus::test {

inline std::string snapshot_of(const Store& store) {
  std::string bytes;
  snapshot::Encoder encoder(store.checkpoint_end(), bytes);
  store.for_each_row(
      [&](std::string_view key, const RowValue& value) { encoder.add(key, value.text(), bytes); });
  encoder.finish(bytes);
  return bytes;
}

// The state after a restart.
inline Store copy_of(const Store& store) {
  StoreLoader loader(store.base());
  std::map<std::string, std::string> rows;
  store.for_each_row([&](std::string_view key, const RowValue& value) { rows.emplace(key, value.text()); });
  for (const auto& [key, value] : rows) EXPECT_EQ(loader.add(key, value).message(), "");
  Result<Store> loaded = std::move(loader).finish(store.hash());
  EXPECT_TRUE(loaded.ok());
  return std::move(*loaded);
}

}  // namespace patronus::test
