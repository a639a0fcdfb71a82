// What other programs must read in the tables of the dashboard's database (io/storage/README.md): an own
// reading of the state, which shares nothing with the code that writes them.
#pragma once

#include <sqlite3.h>

#include <functional>
#include <string>
#include <vector>

#include "core/state/state_view.h"

namespace patronus::sim {

// Each row of each table as a line of text: the table's name, then the columns. In alphabetical order.
[[nodiscard]] std::vector<std::string> readable_tables(const StateView& state);
// The same as the database has it.
[[nodiscard]] std::vector<std::string> readable_tables(sqlite3* database);

// Calls `row` for each row of the result.
void ask_database(sqlite3* database, const std::string& sql, const std::function<void(sqlite3_stmt*)>& row);

}  // namespace patronus::sim
