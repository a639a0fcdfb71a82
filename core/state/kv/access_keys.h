// Access keys are the system keys that decide who has access, such as API tokens. They are copied to the
// dashboard's database together with the users, so that backups of both are equally recent: a restore must
// not bring back a token that was revoked or used.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/accounts/api_token.h"
#include "core/state/kv/key_ops.h"
#include "core/state/rows.h"
#include "core/state/system_data.h"

namespace patronus {

class Keys;

[[nodiscard]] bool decides_access(std::string_view ns);
// True if the row stores an access key.
[[nodiscard]] bool is_access_row(std::string_view row_key);

// Presents the access keys as a table, which RowFeed copies.
class AccessKeys {
 public:
  explicit AccessKeys(const Keys& keys) : keys_(keys) {}

  [[nodiscard]] std::optional<RowValue> row(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> key_after(std::string_view key) const;

 private:
  const Keys& keys_;
};

}  // namespace patronus
