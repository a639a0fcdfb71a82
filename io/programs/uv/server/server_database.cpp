// The server's part for the dashboard database and the node's history: results of their threads, and metrics.
#include <algorithm>

#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"
#include "io/storage/limits.h"

namespace patronus::uv {

void Server::begin_database(DatabaseLock&& lock) {
  database_ = std::make_unique<DatabaseWriter>(
      DatabaseWriter::Options{config_.database_path, config_.node_id, config_.database_check_interval,
                              limits::kDatabaseRetry},
      std::move(lock), notifier([this] { on_database_done(); }));
}

void Server::add_database_figures(ProcessFigures& figures) const {
  if (!database_) return;
  const DatabaseFigures now = database_->figures();
  figures.database = {static_cast<double>(now.bytes), static_cast<double>(now.transactions),
                      static_cast<double>(now.rebuilt)};
}

void Server::on_database_done() {
  while (std::optional<DatabaseWriter::Answer> answer = database_->take_answer()) {
    if (const auto* aside = std::get_if<DatabaseWriter::Quarantine>(&*answer)) {
      log_line(LogLevel::kWarn, "database", aside->text);
    } else if (auto* report = std::get_if<DatabaseReport>(&*answer)) {
      driver_->database_report(std::move(*report));
    } else {
      driver_->projected(std::get<Projected>(*answer));
    }
    needs_flush_ = true;
  }
}

void Server::begin_history() {
  history_ = std::make_unique<HistoryWorker>(directory_.path + "/history.db",
                                             notifier([this] { on_history_done(); }));
}

// Once a second. How late that is shows how long the event loop was busy.
void Server::record_history() {
  const Now time = now();
  const Duration late = last_record_ ? time.mono - *last_record_ - std::chrono::seconds(1) : Duration{};
  last_record_ = time.mono;
  const WallTime cluster_time{driver_->node().cluster_stamp(time).wall_ms};
  history_->record(driver_->take_history(std::max(late, Duration{})), cluster_time);
}

void Server::on_history_done() {
  if (const std::optional<std::string> notice = history_->take_notice())
    log_line(LogLevel::kWarn, "history", *notice);
  while (const std::optional<history::Answer> answer = history_->take_answer()) {
    driver_->history_answered(*answer);
    needs_flush_ = true;
  }
}

}  // namespace patronus::uv
