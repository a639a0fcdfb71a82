// Converts the rows of the first release (d320393). Its snapshots and databases have the same format numbers
// as those of the second, but some rows differ.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/raft/entry.h"

namespace patronus::first_release {

using Rows = std::vector<std::pair<std::string, std::string>>;  // in ascending order of keys

// True if only that release can have written this row. Each of its snapshots has such a row, and so has each
// of its databases with a site, a policy or an audit record.
[[nodiscard]] bool wrote(std::string_view key, std::string_view value);

// Converts the rows in place if the first release wrote them. `now` is the time of the state. An unfinished
// restore and the report of the last restore are dropped.
Result<> convert(Rows& rows, const Stamp& now);

}  // namespace patronus::first_release
