#include "io/services/notifications/backlog.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "io/services/notifications/limits.h"

namespace patronus::notify {
namespace {

using events::StoredEvent;

// The key begins with the cluster's id, because several clusters may share a receiver.
std::string alert_key(const std::string& cluster, const std::string& rest) {
  return cluster.substr(0, 8) + "-" + rest;
}

Notification begin_of_event(const StoredEvent& record, const Happenings& happenings) {
  const contract::ClusterEvent& event = record.event;
  return {.alert = {alert_key(happenings.cluster, std::to_string(record.number)), event.id, event.code,
                    event.subject.name, event.severity == contract::EventSeverity::kCritical,
                    event.began_at.unix_ms},
          .text = event.text,
          .remedy = event.remedy,
          .command = event.command,
          .is_last_resort = event.is_last_resort};
}

Notification all_clear(const Alert& alert, std::string text, int64_t ended_ms) {
  return {.alert = alert, .change = Change::kResolved, .text = std::move(text), .ended_ms = ended_ms};
}

class OutboxFiller {
 public:
  OutboxFiller(Progress& progress, const Happenings& happenings, size_t count_max)
      : progress_(progress), happenings_(happenings), count_max_(count_max) {}

  // Each returns false if the outbox is full before it is done.
  bool add_outages(const Target& target) {
    for (const Outage& outage : happenings_.outages.all) {
      if (outage.recorded <= progress_.outages_through) continue;
      if (!has_space(2)) return false;
      const Notification begin = begin_of(outage, happenings_.cluster);
      if (!std::ranges::contains(outage.told, target.name)) progress_.outbox.push_back(begin);
      progress_.outbox.push_back(all_clear(begin.alert, outage.text, outage.ended_ms));
      progress_.outages_through = outage.recorded;
    }
    return true;
  }

  bool add_ends() {
    std::vector<const StoredEvent*> ended;
    for (const StoredEvent& record : happenings_.events) {
      if (record.ended > progress_.ended_through && record.event.code != kOutageCode)
        ended.push_back(&record);
    }
    std::ranges::sort(ended, {}, &StoredEvent::ended);
    size_t left = ended.size();
    for (const StoredEvent* record : ended) {
      if (!has_space(2)) return false;
      add_end(*record, left-- <= kMissedEventsMax);
    }
    return true;
  }

  // The history may have dropped an event while the target was down.
  bool add_ends_of_dropped_events() {
    std::set<std::string_view> kept;
    for (const StoredEvent& record : happenings_.events) kept.insert(record.event.id);
    for (auto alert = progress_.firing.begin(); alert != progress_.firing.end();) {
      if (kept.contains(alert->event)) {
        ++alert;
        continue;
      }
      if (!has_space(1)) return false;
      const std::string about = alert->subject.empty() ? "" : " on " + alert->subject;
      progress_.outbox.push_back(all_clear(*alert, "problem " + alert->code + about, alert->began_ms));
      alert = progress_.firing.erase(alert);
    }
    return true;
  }

  void add_begins() {
    for (const StoredEvent& record : happenings_.events) {
      if (record.ended != 0 || record.event.in_maintenance || record.event.code == kOutageCode) continue;
      if (!has_space(1)) return;
      Notification begin = begin_of_event(record, happenings_);
      const auto known = std::ranges::find(progress_.firing, record.event.id, &Alert::event);
      if (known == progress_.firing.end()) {
        progress_.firing.push_back(begin.alert);
      } else if (begin.alert.is_critical && !known->is_critical) {
        known->is_critical = true;
        begin.change = Change::kRaised;
      } else {
        continue;
      }
      progress_.outbox.push_back(std::move(begin));
    }
  }

 private:
  bool has_space(size_t count) const { return progress_.outbox.size() + count <= count_max_; }

  void add_end(const StoredEvent& record, bool is_recent) {
    const contract::ClusterEvent& event = record.event;
    const Notification begin = begin_of_event(record, happenings_);
    const auto known = std::ranges::find(progress_.firing, record.event.id, &Alert::event);
    if (known != progress_.firing.end()) {
      progress_.outbox.push_back(all_clear(*known, event.text, event.ended_at.unix_ms));
      progress_.firing.erase(known);
    } else if (is_recent && !happenings_.quiet.covers(event.began_at.unix_ms, event.ended_at.unix_ms)) {
      progress_.outbox.push_back(begin);
      progress_.outbox.push_back(all_clear(begin.alert, event.text, event.ended_at.unix_ms));
    }
    progress_.ended_through = record.ended;
  }

  Progress& progress_;
  const Happenings& happenings_;
  size_t count_max_;
};

}  // namespace

Happenings happenings_in(const StateView& state) {
  return {cluster_of(state), events::all_events(state), stored<Outages>(state, kOutagesKey).record(),
          stored<QuietTime>(state, kQuietKey).record()};
}

Progress advanced(Progress progress, const Target& target, const Happenings& happenings, size_t count_max) {
  progress.outbox.clear();
  if (target.kind == Kind::kHeartbeat) return progress;
  OutboxFiller filler(progress, happenings, count_max);
  if (filler.add_outages(target) && filler.add_ends() && filler.add_ends_of_dropped_events())
    filler.add_begins();
  return progress;
}

std::vector<Notification> still_firing(const Progress& progress, const Happenings& happenings) {
  std::vector<Notification> all;
  for (const StoredEvent& record : happenings.events) {
    const auto known = std::ranges::find(progress.firing, record.event.id, &Alert::event);
    if (known == progress.firing.end()) continue;
    all.push_back(begin_of_event(record, happenings));
    all.back().alert = *known;
  }
  return all;
}

Notification begin_of(const Outage& outage, const std::string& cluster) {
  const bool has_majority = outage.code != kOutageCode;
  return {.alert = {alert_key(cluster, "outage-" + std::to_string(outage.number)), outage.event, outage.code,
                    "", true, outage.began_ms},
          .text = outage.text,
          .remedy = std::string(has_majority ? "free up disk space on the nodes"
                                             : "start the nodes that are down, and check the network between "
                                               "the nodes") +
                    ". For details, run: patronusctl doctor",
          .command = "patronusctl doctor"};
}

}  // namespace patronus::notify
