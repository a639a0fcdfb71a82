// Lists of keys for people: grouped into folders, filtered by a pattern, and with shortened values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "core/state/state_view.h"
#include "io/contract/keys/keys.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

struct Browsing {
  std::string pattern = "*";
  bool has_folders = false;
  bool only_counts = false;
  std::optional<size_t> value_bytes = {};
};

// nullopt if the request wants a plain list.
Checked<std::optional<Browsing>> browsing_wanted(const http::Request& request);

// A page ends after a bounded amount of work, so it may be empty and still have a cursor. With `lease_ms`,
// the items say when they expire.
[[nodiscard]] contract::KeyPage browse_keys(const Keys& keys, const ListQuery& query, const Browsing& how,
                                            Index revision, std::optional<int64_t> lease_ms);

}  // namespace patronus::api
