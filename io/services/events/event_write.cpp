#include "io/services/events/event_write.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "io/base/unicode.h"

namespace patronus::events {
namespace {

// Truncates the text to limits::kEventTextBytesMax, between two UTF-8 characters.
void cut_event_text(std::string& text) {
  if (text.size() <= limits::kEventTextBytesMax) return;
  text.resize(whole_characters(text, limits::kEventTextBytesMax - 3).size());
  text += "...";
}

}  // namespace

Duration quiet_after(Duration away) { return std::min<Duration>(2 * away, limits::kEventQuietMax); }

const std::vector<StoredEvent>& EventWrite::stored() {
  if (!stored_) stored_ = all_events(state_);
  return *stored_;
}

void EventWrite::begin(contract::ClusterEvent event, Duration quiet) {
  for (const StoredEvent& earlier : stored()) {
    const int64_t away_ms = event.began_at.unix_ms - earlier.event.ended_at.unix_ms;
    if (away_ms < in_ms(limits::kEventQuietMax) && identity_of(earlier.event) == identity_of(event))
      quiet = std::max(quiet, quiet_after(std::chrono::milliseconds(std::max<int64_t>(away_ms, 0))));
  }
  const uint64_t number = head_.sequence + 1;
  event.id = new_event_id(event, number);
  head_.open.push_back(number);
  change({number, 0, quiet, std::move(event)});
}

void EventWrite::change(StoredEvent stored) {
  ++head_.sequence;
  contract::ClusterEvent& event = stored.event;
  for (std::string* text : {&event.text, &event.remedy, &event.subject.name}) cut_event_text(*text);
  // Drop a command that is too long: a truncated command might do something else.
  if (event.command.size() > limits::kEventTextBytesMax) event.command.clear();
  changed_.push_back(std::move(stored));
}

void EventWrite::end(StoredEvent stored, int64_t at_ms) {
  std::erase(head_.open, stored.number);
  stored.ended = head_.sequence + 1;
  stored.event.ended_at = {std::max({at_ms, stored.event.began_at.unix_ms, int64_t{1}})};
  stored.event.in_maintenance = false;
  change(std::move(stored));
}

void EventWrite::add_past(contract::ClusterEvent event) {
  const uint64_t number = ++head_.sequence;
  if (event.id.empty()) event.id = new_event_id(event, number);
  const int64_t end_ms = event.ended_at.unix_ms;
  end({number, 0, {}, std::move(event)}, end_ms);
}

void EventWrite::add_outage(contract::ClusterEvent event, Index index) {
  head_.outage = index;
  add_past(std::move(event));
}

void EventWrite::skip_outage(Index index) {
  head_.outage = index;
  ++head_.sequence;
}

// Drops the oldest ended events. They are ordered by their end, so that a long event is kept for a while
// after it ends.
void EventWrite::drop_old(int64_t now_ms, BatchOp& batch) {
  std::vector<const StoredEvent*> ended;
  for (const auto* events : {&stored(), &std::as_const(changed_)}) {
    for (const StoredEvent& record : *events) {
      if (record.ended != 0) ended.push_back(&record);
    }
  }
  std::ranges::sort(ended, std::greater{}, &StoredEvent::ended);
  std::array<size_t, 2> kept{};
  size_t dropped = 0;
  for (const StoredEvent* record : ended) {
    const bool is_old = now_ms - record->event.ended_at.unix_ms > in_ms(limits::kEndedEventAgeMax);
    if (!is_old && ++kept.at(record->event.subject.is_of_network() ? 1 : 0) <= limits::kEndedEventsKept)
      continue;
    if (++dropped > limits::kEventsDroppedPerWrite) return;
    batch.then.push_back({StepKind::kDelete, key_of_event(record->number), {}, ""});
    batch.then.push_back({StepKind::kDelete, key_of_acknowledgement(record->number), {}, ""});
  }
}

std::optional<BatchOp> EventWrite::finish(int64_t now_ms) && {
  if (is_empty()) return std::nullopt;
  BatchOp batch;
  batch.ns = kEventNamespace;
  batch.compare.push_back({std::string(kHeadKey),
                           CompareTarget::kModRevision,
                           CompareRelation::kEqual,
                           head_.revision.value,
                           {}});
  size_t growth = 0;
  const auto put = [&](std::string key, std::string value) {
    const std::optional<KeyView> before = state_.get(kEventNamespace, key);
    growth += before ? value.size() - std::min(value.size(), before->value.size())
                     : value.size() + limits::kEventKeyBytes;
    batch.then.push_back({StepKind::kPut, std::move(key), Blob(std::move(value)), ""});
  };
  put(std::string(kHeadKey), encode(head_));
  for (const StoredEvent& record : changed_) put(key_of_event(record.number), encode(record));
  if (growth > state_.rooms().system) return std::nullopt;
  drop_old(now_ms, batch);
  return batch;
}

}  // namespace patronus::events
