#include "core/node/log_reader.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/mutant.h"

namespace patronus {
namespace {

// The process may have run out of file descriptors for a moment.
constexpr int kLogReadAttempts = 5;
constexpr Duration kLogReadRetry = std::chrono::seconds(1);

}  // namespace

void LogReader::follow_needs(Now now, Effects& out) {
  const Log& log = raft_.log();
  needed_ = for_archive_;
  if (raft_.is_leader()) raft_.add_stored_needs(needed_);
  std::erase_if(needed_, [&](Index index) { return index <= log.stored_base() || index > log.base_index(); });
  raft_.unload_except(needed_);
  if (retry_at_ <= now.mono) retry_at_.reset();
  if (reading_ || retry_at_ || MUTANT(kNeverReadBack)) return;
  std::erase_if(needed_, [&](Index index) { return log.is_loaded(index); });
  if (needed_.empty()) return;
  // Serve the readers round-robin: take the next needed index after the last read, or wrap around.
  reading_ = last_read_ =
      std::ranges::min(needed_, {}, [&](Index index) { return std::pair(index <= last_read_, index); });
  out.emplace_back(ReadLog{*reading_});
}

void LogReader::on_read(Now now, LogRead&& read, Effects& out) {
  const Index requested = std::exchange(reading_, std::nullopt).value();
  const Log& log = raft_.log();
  // Its segment may have been removed meanwhile.
  if (requested <= log.stored_base()) return;
  if (read.failure.empty()) {
    failures_ = 0;
    // Entries after the base may be uncommitted, so their copies on disk are not used.
    std::erase_if(read.entries, [&](const Entry& entry) { return entry.index > log.base_index(); });
    if (!read.entries.empty()) last_read_ = read.entries.back().index.next();
    return raft_.load(now, std::move(read.entries), out);
  }
  if (++failures_ < kLogReadAttempts) {
    retry_at_ = now.mono + kLogReadRetry;
    return;
  }
  failures_ = 0;
  while (log.stored_base() < requested) raft_.compact_first();
  out.emplace_back(CompactLog{log.needless_on_disk()});
  out.emplace_back(
      Notice{NoticeKind::kOperator, read.failure + "; discarded the log up to entry " +
                                        std::to_string(log.stored_base().value) +
                                        "; nodes that need those entries will receive a snapshot instead"});
}

}  // namespace patronus
