// What the SQLite database and restores need to know about the bundled application (the SD-WAN). bundled.cpp
// registers it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/state_view.h"
#include "io/storage/sqlite.h"

namespace patronus {

// The values of a table's row, in the order of its columns.
using Columns = std::vector<sqlite::Value>;
// Returns the value of a row of the state, if there is one with this key.
using FindRow = std::function<std::optional<std::string>(const std::string& key)>;

// A table of the SQLite database that other programs read. Each state row of the kind `source` produces all
// table rows that share one value in the first column.
struct SqlTable {
  std::string_view name;
  size_t column_count;
  std::string_view columns;  // as in CREATE TABLE
  RowKind source;
  // Returns nullopt if the bytes can't be decoded.
  std::optional<std::vector<Columns>> (*rows_of)(std::string_view key, std::string_view value,
                                                 const FindRow& find);
  sqlite::Value (*first_column_of)(std::string_view key) = [](std::string_view key) -> sqlite::Value {
    return std::string(key.substr(1));
  };
  // Other rows that rows_of() reads. Their names begin with that of the source, and a zero byte.
  std::optional<RowKind> joined = std::nullopt;
};

// Keeps a row of a restored state from giving access that was revoked later.
struct Revocation {
  std::string key;
  std::optional<std::string> value;  // nullopt: the row is deleted
  std::string line;                  // for the operator; may be empty
};

struct BundledStorage {
  std::span<const SqlTable> sql_tables = {};
  std::vector<Revocation> (*revocations)(const StateView& restored, const StateView& later,
                                         const std::function<uint64_t()>& random) = nullptr;
};

[[nodiscard]] BundledStorage bundled_storage();

}  // namespace patronus
