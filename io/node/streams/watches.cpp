#include "io/node/streams/watches.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "io/base/limits.h"
#include "io/node/limits.h"

namespace patronus {

WatchStream::WatchStream(ConnId conn, WatchList watched, const Caller& caller, Gateway& gateway, Now now,
                         std::unique_ptr<WatchFormat> format, std::function<void()> on_lag)
    : watched_(std::move(watched)),
      format_(std::move(format)),
      on_lag_(std::move(on_lag)),
      permit_(gateway, caller, UserRole::kMember),
      store_(gateway.store()),
      shared_(gateway.watches()),
      subscription_(shared_.subscribe(conn, *this, caller.user, watched_.all)),
      next_progress_(now.mono + limits::kWatchProgressInterval) {
  if (MUTANT(kSkipFirstChange)) watched_.seen = watched_.seen.next();
  if (MUTANT(kRepeatLastChange)) watched_.seen = watched_.seen.prev();
}

size_t WatchStream::memory_bytes() const {
  size_t bytes = 0;
  for (const Watch& one : watched_.all) bytes += limits::kStreamBytes + 2 * one.prefix.size();
  return bytes;
}

void WatchStream::lag_from(Index revision) {
  if (on_lag_) on_lag_();
  if (MUTANT(kForgetLag)) return;
  if (std::exchange(is_current_, false)) watched_.seen = std::max(watched_.seen, revision);
}

// When the client reconnects, the response to that request says what was wrong, if anything.
Stream::Next WatchStream::turn(const Turn& turn, std::string& out) {
  const auto may_read = [&](const Watch& watch) { return permit_.may_read(watch.ns); };
  if (permit_.is_over(turn.now) || !std::ranges::all_of(watched_.all, may_read)) return Next::kEnd;
  const bool is_progress_due = turn.now.mono >= next_progress_;
  if (is_progress_due) {
    next_progress_ = turn.now.mono + limits::kWatchProgressInterval;
    if (permit_.check(turn.now) != Permit::State::kValid) return Next::kEnd;
  }
  if (is_current_) watched_.seen = std::max(watched_.seen, shared_.matched());
  if (turn.drains) {
    // The client resumes there, rather than at its last change, which the history may no longer have.
    out = format_->progress(watched_, true);
    return Next::kEnd;
  }
  // The end of the long write wakes the stream.
  const auto is_held = [&](const Watch& watch) { return store_.kv().is_held(watch.ns); };
  if (std::ranges::any_of(watched_.all, is_held) && !MUTANT(kWatchDuringLongWrite)) {
    is_current_ = false;
    if (is_progress_due) out = format_->progress(watched_, false);
    return Next::kWait;
  }
  const ChangeLog& log = store_.change_log();
  if (const std::optional<Index> compacted = compacted_for(watched_, log)) {
    out = format_->compacted(*compacted);
    has_missed_changes = true;
    return Next::kEnd;
  }
  const Index before = watched_.seen;
  out = format_->next(watched_, log, store_.applied(), turn.room);
  for (const Watch& watch : watched_.all) {
    const ChangeList changes = log.of(watch.ns);
    store_.meter().add(limits::kRedisFindWork +
                       static_cast<Work>(changes.after(watched_.seen) - changes.after(before)));
  }
  is_current_ = watched_.seen >= store_.applied();
  if (is_progress_due) out += format_->progress(watched_, false);
  return is_current_ ? Next::kWait : Next::kContinue;
}

}  // namespace patronus
