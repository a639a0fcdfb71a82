// An import ignores columns such as "Notes". A column that seems to be meant for a field is ignored only if
// the user has mapped it to none.
#pragma once

#include <span>
#include <vector>

#include "io/protocols/sheets/sheet.h"

namespace patronus::api {

// An error for each such column that lacks a mapping. `columns` are those that the sheet was read with.
[[nodiscard]] std::vector<sheets::Fault> check_ignored_columns(const sheets::Sheet& sheet,
                                                               std::span<const sheets::Column> columns);

}  // namespace patronus::api
