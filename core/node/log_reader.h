// Reads old log entries, which are no longer in memory, back from disk. Lagging members and the backup
// archive need them.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "core/node/context.h"

namespace patronus {

class LogReader : public Duty {
 public:
  explicit LogReader(NodeContext& node) : Duty(node) {}

  void set_archive_needs(std::vector<Index> needed) { for_archive_ = std::move(needed); }
  void on_read(Now now, LogRead&& read, Effects& out);

  void step(Now now, Effects& out) {
    if (retry_at_ || !raft_.log().stored().empty() || raft_.log().stored().has_loaded())
      follow_needs(now, out);
  }
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): Node calls each duty by its own type
  [[nodiscard]] Instant deadline() const { return retry_at_.value_or(Instant::never()); }

 private:
  void follow_needs(Now now, Effects& out);

  std::vector<Index> for_archive_;
  std::vector<Index> needed_;
  std::optional<Index> reading_;
  Index last_read_;
  std::optional<Instant> retry_at_;
  int failures_ = 0;  // consecutive failed reads
};

}  // namespace patronus
