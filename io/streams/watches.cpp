#include "io/streams/watches.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/mutant.h"
#include "io/limits.h"

namespace patronus {

void Watches::add(ConnId conn, WatchStream& stream) {
  streams_[conn] = &stream;
  stream.share_ = shares_.take(stream.permit_.user(), stream.watched_.all.size());
  for (const Watch& watch : stream.watched_.all) index_.add(conn, watch.ns, watch.prefix);
}

void Watches::remove(ConnId conn) {
  const auto at = streams_.find(conn);
  shares_.give_back(at->second->permit_.user(), at->second->share_);
  for (const Watch& watch : at->second->watched_.all) index_.remove(conn, watch.ns, watch.prefix);
  streams_.erase(at);
}

void Watches::update(const Store& store, Streams& streams) {
  if (store.applied() == matched_) return;
  const Index before = std::exchange(matched_, store.applied());
  if (streams_.empty()) return;
  const ChangeLog& log = store.change_log();
  std::set<ConnId> concerned;
  if (log.compacted() > before) {
    // Changes are missing, for example after a restore. Each stream finds out whether it lacks them.
    for (const auto& [conn, stream] : streams_) concerned.insert(conn);
  } else {
    for (auto at = log.after(before); at != log.all().end(); ++at) index_.find(at->ns, at->key, concerned);
  }
  for (const ConnId conn : concerned) {
    streams_.at(conn)->lag_from(before);
    streams.wake(conn);
  }
}

WatchStream::WatchStream(ConnId conn, WatchList watched, Permit permit, const Store& store, Watches& shared,
                         Now now, std::unique_ptr<const WatchFormat> format)
    : conn_(conn),
      watched_(std::move(watched)),
      format_(std::move(format)),
      permit_(std::move(permit)),
      store_(store),
      shared_(shared),
      next_progress_(now.mono + limits::kWatchProgressInterval) {
  if (MUTANT(kSkipFirstChange)) watched_.seen = watched_.seen.next();
  if (MUTANT(kRepeatLastChange)) watched_.seen = watched_.seen.prev();
  shared_.add(conn_, *this);
}

void WatchStream::lag_from(Index revision) {
  if (MUTANT(kForgetLag)) return;
  if (std::exchange(is_current_, false)) watched_.seen = std::max(watched_.seen, revision);
}

// When the client reconnects, the response to that request says what was wrong, if anything.
Stream::Next WatchStream::turn(const Turn& turn, std::string& out) {
  if (turn.drains) return Next::kEnd;
  const bool is_progress_due = turn.now.mono >= next_progress_;
  if (is_progress_due) {
    next_progress_ = turn.now.mono + limits::kWatchProgressInterval;
    if (permit_.check(turn.now) != Permit::State::kValid) return Next::kEnd;
  }
  if (is_current_) watched_.seen = std::max(watched_.seen, shared_.matched());
  const ChangeLog& log = store_.change_log();
  if (watched_.seen < log.compacted()) {
    out = format_->compacted(log);
    return Next::kEnd;
  }
  out = format_->next(watched_, log, store_.applied(), turn.room);
  is_current_ = watched_.seen >= store_.applied();
  if (is_progress_due) out += format_->progress(watched_);
  return is_current_ ? Next::kWait : Next::kContinue;
}

}  // namespace patronus
