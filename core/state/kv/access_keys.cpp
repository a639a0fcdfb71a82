#include "core/state/kv/access_keys.h"

#include <algorithm>

#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"

namespace patronus {

static_assert(std::ranges::is_sorted(kSystemData, {}, &SystemData::name));

bool decides_access(std::string_view ns) {
  const SystemData* row = system_data(ns);
  return row != nullptr && row->restore == SystemData::Restore::kFromDatabase;
}

bool is_access_row(std::string_view row_key) {
  return row_key.starts_with(static_cast<char>(RowKind::kKey)) && decides_access(key_name(row_key).ns);
}

std::optional<RowValue> AccessKeys::row(std::string_view key) const { return keys_.row(key); }

std::optional<std::string> AccessKeys::key_after(std::string_view key) const {
  for (const SystemData& row : kSystemData) {
    if (row.restore != SystemData::Restore::kFromDatabase) continue;
    const std::string before = row_key(RowKind::kKey, row.name).append(kKeySeparator);
    std::optional<std::string> next = keys_.key_after(std::max<std::string_view>(key, before));
    if (next && next->starts_with(before)) return next;
  }
  return std::nullopt;
}

}  // namespace patronus
