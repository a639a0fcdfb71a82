#include "io/services/web/events.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "io/base/limits.h"
#include "io/services/web/limits.h"

namespace patronus {

void Events::add_new(const StateView& store) {
  searched_ = store.applied();
  std::vector<ClusterEvent> found = finder_.find(store);
  has_news_ = has_news_ || !found.empty();
  if (finder_.forgotten() > forgotten_) {
    // Events are missing after those in the list, so no reader may go on from there.
    forgotten_ = finder_.forgotten();
    first_ += std::exchange(latest_, {}).size() + 1;
    has_news_ = true;
  }
  for (ClusterEvent& event : found) latest_.push_back(std::move(event));
  while (latest_.size() > limits::kEventsKept) {
    forgotten_ = std::max(forgotten_, latest_.front().revision);
    latest_.pop_front();
    ++first_;
  }
}

void Events::update(const StateView& store, Now now, Streams& streams) {
  next_ = Instant::never();
  if (readers_.empty()) return;
  if (store.applied() != searched_) {
    if (now.mono < earliest_) {
      next_ = earliest_;
    } else {
      const size_t rows = bundled_.rows();
      earliest_ =
          now.mono + limits::kEventInterval * static_cast<int64_t>(1 + rows / limits::kEventRowsPerInterval);
      add_new(store);
    }
  }
  if (!std::exchange(has_news_, false)) return;
  for (const ConnId conn : readers_) streams.wake(conn);
}

namespace {

// The entry that founded the cluster, or a later one if its first members are gone. What clients have seen
// before may be lost: the state may come from a backup, whose revisions are lower.
Index founded_at(const StateView& store) {
  const auto& members = store.members().wanted();
  Index first = members.empty() ? Index{} : store.applied();
  for (const auto& [id, member] : members) first = std::min(first, member.since);
  return first;
}

}  // namespace

EventReader::EventReader(ConnId conn, std::optional<Index> seen, bool is_admin, const StateView& store,
                         Now now, Events& shared)
    : conn_(conn), is_admin_(is_admin), shared_(shared) {
  // While there are readers, update() searches often enough. Thousands of clients may connect at once, and a
  // search looks at all sites and paths.
  if (shared_.readers_.empty() && shared_.searched_ != store.applied()) shared_.add_new(store);
  next_ = shared_.first_ + shared_.latest_.size();
  seen_ = seen.value_or(store.applied());
  // More than the state has was seen before an older state was restored.
  if (seen_.next() < founded_at(store) || seen_ < shared_.forgotten_ || seen_ > store.applied()) {
    reset_ = reset_message(store.applied(), now.wall.unix_ms);
    seen_ = store.applied();
  } else if (seen) {
    next_ = shared_.first_;
  }
  shared_.readers_.insert(conn_);
}

MessageSource::State EventReader::send(websocket::Connection& to, size_t room) {
  if (!reset_.empty()) to.send(std::exchange(reset_, {}));
  if (next_ < shared_.first_) return State::kTooSlow;
  const auto is_wanted = [&](const ClusterEvent& event) {
    return event.revision > seen_ && (is_admin_ || !event.is_for_admins);
  };
  const auto& latest = shared_.latest_;
  size_t sent = 0;
  for (; next_ < shared_.first_ + latest.size(); ++next_) {
    const auto event = latest.begin() + static_cast<std::ptrdiff_t>(next_ - shared_.first_);
    if (!is_wanted(*event)) continue;
    if (sent >= room) return State::kHasMore;
    // Of the events that were found together, the last one that this client gets says where to resume.
    const auto following = std::find_if(std::next(event), latest.end(), is_wanted);
    if (following != latest.end() && following->found_at == event->found_at) {
      to.send(event->text);
    } else {
      to.send(event->text.substr(0, event->text.size() - 1) +
              ",\"revision\":" + std::to_string(event->found_at.value) + "}");
    }
    sent += event->text.size();
  }
  return State::kSentAll;
}

}  // namespace patronus
