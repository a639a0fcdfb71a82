// The dashboard's database of a simulated machine as a real SQLite file, which production's DatabaseWriter
// writes (sim/world/files/files.h).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/state/sdwan/tables.h"
#include "core/state/state_view.h"
#include "io/storage/database/database_writer.h"
#include "sim/world/files/bell.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class DatabaseFile {
 public:
  using Rows = std::map<std::string, std::string>;

  DatabaseFile(std::string path, NodeId node, Track& tape)
      : path_(std::move(path)), node_(std::move(node)), tape_(tape) {}

  // A process starts or ends.
  void start() { open(false); }
  void stop();
  // Writes a piece, even if it belongs to an earlier opening. The next call waits for the result.
  void write(const Project& piece);
  // Opens the file again. If it was damaged, production must notice, set it aside and make another one.
  void lose(bool is_damaged);
  // Throws a violation if the file has other rows, or tables that say something else. Null: `tables` are not
  // known now.
  void compare(const Rows& rows, const StateView* tables);

 private:
  void open(bool is_damaged);
  void finish_write();
  DatabaseWriter::Answer next(const char* what);
  void expect_report(DatabaseState state);
  void damage();
  size_t set_aside() const;
  std::map<std::string, std::string> expected_meta() const;

  const std::string path_;
  const NodeId node_;
  Track& tape_;
  Bell bell_;
  std::optional<Base> written_;  // of the last complete transaction
  uint64_t opening_ = 0;
  DatabaseFigures figures_;  // as production must report them
  bool is_writing_ = false;
  std::unique_ptr<DatabaseWriter> writer_;  // last, since it rings the bell
};

}  // namespace patronus::sim
