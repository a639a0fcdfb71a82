// The server's part for the node's history.
#include <algorithm>

#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"

namespace patronus::uv {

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
