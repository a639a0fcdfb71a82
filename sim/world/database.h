// A model of the dashboard's database: rows, and atomic transactions. After each transaction it must hold
// exactly the rows of the state at the transaction's index.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/node/effect.h"
#include "core/state/store.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class Database {
 public:
  using Rows = std::map<std::string, std::string>;

  // Opens the database again; pieces for an earlier opening are ignored.
  uint64_t open() {
    under_way_.reset();
    return ++opening_;
  }
  uint64_t opening() const { return opening_; }
  // Takes a piece of a transaction. Returns true if it was the last piece; the transaction then waits for
  // commit().
  bool take(const Project& piece);
  void commit();
  // A complete transaction that waits for its commit is kept or lost. An incomplete one is always lost.
  void crash(Track& tape);
  // Loses all data.
  void lose();

  const Rows& rows() const { return rows_; }
  Index index() const { return index_; }
  uint64_t transactions() const { return transactions_; }
  uint64_t losses() const { return losses_; }

 private:
  struct Transaction {
    Rows rows;
    std::optional<Base> end;
  };
  Rows rows_;
  Index index_;
  uint64_t opening_ = 0;
  uint64_t transactions_ = 0;
  uint64_t losses_ = 0;
  std::optional<Transaction> under_way_;
};

// Describes how the database differs from this state; nullopt if it doesn't.
[[nodiscard]] std::optional<std::string> difference(const Database& database, const Store& store);

}  // namespace patronus::sim
