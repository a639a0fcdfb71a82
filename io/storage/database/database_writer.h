// Runs the dashboard's database on its own thread: writes transactions piece by piece and checks the file. It
// quarantines a damaged database and opens a new one, which the core then fills. A problem with the database
// never ends the process.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/node/effect.h"
#include "core/node/event.h"
#include "io/base/worker.h"
#include "io/storage/database/database.h"
#include "io/storage/database/database_files.h"
#include "io/storage/limits.h"
#include "io/storage/volume.h"

namespace patronus {

struct DatabaseFigures {
  uint64_t bytes = 0;         // of the file
  uint64_t transactions = 0;  // since the process started
  uint64_t rebuilt = 0;       // how often it was quarantined
};

class DatabaseWriter {
 public:
  struct Options {
    std::string path;
    std::string node_id;
    Duration check_interval{};                // of the full check
    Duration retry = limits::kDatabaseRetry;  // pause after the disk was full or the file couldn't be opened
    Duration look_interval = limits::kDatabaseCheckPeriod;  // of the cheap check
  };
  // A damaged database was quarantined. The text is for the log.
  struct Quarantine {
    std::string text;
  };
  using Answer = std::variant<Projected, DatabaseReport, Quarantine>;

  // `notify` is called on the writer's thread when an answer is ready; it must not block.
  DatabaseWriter(Options options, DatabaseLock&& lock, std::function<void()> notify);
  // Undoes an incomplete transaction.
  ~DatabaseWriter() = default;
  DatabaseWriter(const DatabaseWriter&) = delete;
  DatabaseWriter& operator=(const DatabaseWriter&) = delete;

  // Ignored if the piece is for an earlier opening of the database.
  void submit(Project&& piece);
  [[nodiscard]] std::optional<Answer> take_answer();
  [[nodiscard]] DatabaseFigures figures() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Shared {
    std::optional<Project> submitted;
    std::deque<Answer> answers;  // at most one Projected; equal reports in a row are merged
    DatabaseFigures figures;
  };

  void run();
  void open();
  void take(Project&& piece);
  Result<> write(const Project& piece);
  void check();
  // Closes the database, and quarantines it if it is damaged.
  void give_up(const Error& error);
  void answer(Answer&& one);

  const Options options_;
  const DatabaseLock lock_;
  const Volume volume_ = Volume::of_file(options_.path);

  // Used only by the writer's thread.
  std::optional<Database> database_;
  uint64_t opening_ = 0;
  Clock::time_point retry_at_;  // while no database is open
  Clock::time_point last_quarantine_;
  // Pause before the next database is created. A disk that damages every file must not fill up with
  // quarantined databases.
  Duration pause_{};
  Clock::time_point next_check_;
  Clock::time_point next_whole_check_;

  Worker<Shared> worker_;  // last, since its thread uses all other members
};

}  // namespace patronus
