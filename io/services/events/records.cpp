#include "io/services/events/records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "io/services/events/limits.h"

namespace patronus::events {
namespace {

constexpr uint8_t kRecordFormat = 1;
constexpr std::string_view kEventKeyPrefix = "event.";
constexpr size_t kEventIdDigits = 12;

std::string short_hash(std::string_view bytes) { return to_hex(hash64(bytes)).substr(0, kEventIdDigits); }

std::optional<StoredEvent> decode_event(std::string_view bytes) {
  Reader in(bytes);
  if (in.u8() != kRecordFormat) return std::nullopt;
  StoredEvent stored;
  contract::ClusterEvent& event = stored.event;
  for (uint64_t* number : {&stored.number, &stored.ended, &event.flaps}) *number = in.u64();
  stored.quiet = std::chrono::milliseconds(std::clamp<int64_t>(in.i64(), 0, in_ms(limits::kEventQuietMax)));
  event.began_at = {in.i64()};
  event.ended_at = {in.i64()};
  const uint8_t kind = in.u8();
  if (kind > static_cast<uint8_t>(contract::SubjectKind::kPolicy)) return std::nullopt;
  event.subject.kind = static_cast<contract::SubjectKind>(kind);
  event.severity = in.u8() != 0 ? contract::EventSeverity::kCritical : contract::EventSeverity::kWarning;
  event.is_last_resort = in.u8() != 0;
  event.in_maintenance = in.u8() != 0;
  for (std::string* text : {&event.id, &event.code, &event.subject.id, &event.subject.name,
                            &event.subject.endpoint, &event.text, &event.remedy, &event.command})
    *text = in.text(bytes.size());
  return in.done() ? std::optional(std::move(stored)) : std::nullopt;
}

}  // namespace

std::string key_of_event(uint64_t number) { return std::string(kEventKeyPrefix) + to_hex(number); }

std::string key_of_acknowledgement(uint64_t number) { return "acknowledged." + to_hex(number); }

std::string encode(const Head& head) {
  std::string bytes;
  Writer out(bytes);
  out.u8(kRecordFormat);
  out.u64(head.sequence);
  out.u64(head.outage.value);
  out.u64(head.open.size());
  for (const uint64_t number : head.open) out.u64(number);
  return bytes;
}

std::string encode(const StoredEvent& stored) {
  const contract::ClusterEvent& event = stored.event;
  std::string bytes;
  Writer out(bytes);
  out.u8(kRecordFormat);
  for (const uint64_t number : {stored.number, stored.ended, event.flaps}) out.u64(number);
  out.i64(in_ms(stored.quiet));
  out.i64(event.began_at.unix_ms);
  out.i64(event.ended_at.unix_ms);
  out.u8(static_cast<uint8_t>(event.subject.kind));
  out.u8(static_cast<uint8_t>(event.severity));
  out.u8(event.is_last_resort ? 1 : 0);
  out.u8(event.in_maintenance ? 1 : 0);
  for (const std::string* text : {&event.id, &event.code, &event.subject.id, &event.subject.name,
                                  &event.subject.endpoint, &event.text, &event.remedy, &event.command})
    out.bytes(*text);
  return bytes;
}

std::string encode(const contract::Acknowledgement& acknowledgement) {
  std::string bytes;
  Writer out(bytes);
  out.u8(kRecordFormat);
  out.bytes(acknowledgement.user);
  out.bytes(acknowledgement.name);
  out.i64(acknowledgement.at.unix_ms);
  return bytes;
}

Head head_of(const StateView& state) {
  const std::optional<KeyView> record = state.get(kEventNamespace, kHeadKey);
  if (!record) return {};
  Head head{.revision = record->mod_revision};
  Reader in(record->value);
  if (in.u8() != kRecordFormat) return head;
  head.sequence = in.u64();
  head.outage = Index{in.u64()};
  head.open.resize(std::min<uint64_t>(in.u64(), limits::kStoredEventsMax));
  for (uint64_t& number : head.open) number = in.u64();
  return head;
}

std::optional<StoredEvent> stored_event(const StateView& state, uint64_t number) {
  state.meter().add(limits::kCopiedRowWork);
  const std::optional<KeyView> record = state.get(kEventNamespace, key_of_event(number));
  return record ? decode_event(record->value) : std::nullopt;
}

std::vector<StoredEvent> all_events(const StateView& state) {
  std::vector<StoredEvent> all;
  const std::string end = end_of_prefix(kEventKeyPrefix);
  state.kv().for_each(kEventNamespace, {kEventKeyPrefix, end}, limits::kStoredEventsMax,
                      [&](const KeyView& entry) {
                        if (auto stored = decode_event(entry.value)) all.push_back(std::move(*stored));
                        return true;
                      });
  state.meter().add(all.size() * limits::kCopiedRowWork);
  return all;
}

std::vector<StoredEvent> open_events(const StateView& state) {
  std::vector<StoredEvent> open;
  for (const uint64_t number : head_of(state).open) {
    if (auto stored = stored_event(state, number)) open.push_back(std::move(*stored));
  }
  return open;
}

std::optional<StoredEvent> event_with_id(const StateView& state, std::string_view id) {
  for (StoredEvent& stored : all_events(state)) {
    if (stored.event.id == id) return std::move(stored);
  }
  return std::nullopt;
}

contract::ClusterEvent body_of(const StateView& state, StoredEvent stored) {
  if (const auto record = state.get(kEventNamespace, key_of_acknowledgement(stored.number))) {
    Reader in(record->value);
    const bool is_known = in.u8() == kRecordFormat;
    contract::Acknowledgement by;
    by.user = in.text(record->value.size());
    by.name = in.text(record->value.size());
    by.at = {in.i64()};
    if (is_known && in.done()) stored.event.acknowledged = std::move(by);
  }
  return std::move(stored.event);
}

std::string identity_of(const contract::ClusterEvent& event) {
  const contract::EventSubject& subject = event.subject;
  return event.code + ' ' + std::to_string(static_cast<int>(subject.kind)) + ' ' + subject.id + ' ' +
         subject.endpoint;
}

std::string new_event_id(const contract::ClusterEvent& event, uint64_t number) {
  return short_hash(identity_of(event) + ' ' + std::to_string(event.began_at.unix_ms) + ' ' + to_hex(number));
}

std::string id_of_outage_after(const LeaderChange& last) {
  return short_hash("no_quorum " + std::to_string(last.term.value) + ' ' +
                    std::to_string(last.stamp.wall_ms));
}

const StoredEvent* outage_after(const std::vector<StoredEvent>& events, const LeaderChange& last) {
  const std::string id = id_of_outage_after(last);
  const auto found =
      std::ranges::find_if(events, [&](const StoredEvent& stored) { return stored.event.id == id; });
  return found == events.end() ? nullptr : &*found;
}

Duration shortest_outage(Duration contact_timeout) { return limits::kOutageMin + 2 * contact_timeout; }

int64_t leaderless_ms_max(const LeaderChange& before, const LeaderChange& change) {
  if (change.leaderless_ms)
    return static_cast<int64_t>(std::min<uint64_t>(*change.leaderless_ms, limits::kStampMax));
  // Lease time stands still without a leader, and wall time doesn't.
  const int64_t wall_ms = change.stamp.wall_ms - before.stamp.wall_ms;
  return std::max<int64_t>(wall_ms - (change.stamp.lease_ms - before.stamp.lease_ms), 0);
}

std::string text_of_outage(int64_t length_ms, bool is_estimate) {
  const std::string seconds = std::to_string(length_ms / 1000) + " s";
  return is_estimate ? "writes were unavailable for up to " + seconds + "; all nodes may have been down"
                     : "writes were unavailable for " + seconds + " because there was no leader";
}

}  // namespace patronus::events
