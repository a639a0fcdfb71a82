// What other programs must read in the tables of the dashboard's database (io/storage/README.md): an own
// reading of the state, which shares nothing with the code that writes them.
#pragma once

#include <sqlite3.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/state/tables/tables.h"
#include "sim/world/tape.h"

namespace patronus::sim {

// Each row of each table as a line of text: the table's name, then the columns. In alphabetical order.
[[nodiscard]] std::vector<std::string> readable_tables(const Tables& tables);
// The same as the database has it.
[[nodiscard]] std::vector<std::string> readable_tables(sqlite3* database);

// Calls `row` for each row of the result.
void ask_database(sqlite3* database, const std::string& sql, const std::function<void(sqlite3_stmt*)>& row);

// Sites, policies, verdicts and audit records that use every field and change at random.
class ChangingTables {
 public:
  using Rows = std::map<std::string, std::string>;

  explicit ChangingTables(Track& tape);
  void change();
  void add_site() { apply(PutSiteOp{"s0", true, site(), {}}); }
  const Tables& tables() const { return tables_; }
  // As rows of the state.
  Rows rows() const;
  Index index() const { return index_; }
  const Stamp& stamp() const { return stamp_; }

 private:
  void apply(const TableOp& op) { (void)tables_.apply(op, index_, stamp_); }
  SiteFields site();
  PolicyFields policy();
  VerdictsOp verdicts();
  std::string some(const char* kind, uint32_t of) { return kind + std::to_string(tape_.choose(of)); }

  Track& tape_;
  Tables tables_;
  Index index_;
  Stamp stamp_;
};

}  // namespace patronus::sim
