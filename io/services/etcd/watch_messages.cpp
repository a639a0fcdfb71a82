#include "io/services/etcd/watch_messages.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include "io/base/limits.h"
#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

// What a key takes in a message besides its name and value, at most.
constexpr size_t kEventKeyBytes = 64;

constexpr Field kEvents{11, "events"};
constexpr Field kEventType{1, "type"};
constexpr Field kEventKey{2, "kv"};
constexpr Field kEventOldKey{3, "prev_kv"};

KeyView key_after(const KeyChange& change) {
  return change.after ? change.after.view() : KeyView{.key = change.key(), .mod_revision = change.revision};
}

void put_event(Out& out, const KeyChange& change, bool returns_old) {
  if (!change.after) out.choice(kEventType, 1, "DELETE");
  out.message(kEventKey, [&] { put_key(out, key_after(change)); });
  if (const std::optional<KeyView> old = returns_old ? change.replaced() : std::nullopt)
    out.message(kEventOldKey, [&] { put_key(out, *old); });
}

// The event's exact size in protobuf.
size_t event_size(const EtcdNumbering& numbering, const KeyChange& change, bool returns_old) {
  const std::optional<KeyView> old = returns_old ? change.replaced() : std::nullopt;
  return grpc::field_size(kEvents.number, (change.after ? 0 : grpc::integer_size(kEventType.number, 1)) +
                                              key_size(numbering, kEventKey, key_after(change), true) +
                                              (old ? key_size(numbering, kEventOldKey, *old, true) : 0));
}

}  // namespace

bool WatchRequest::wants(const KeyChange& change) const {
  return change.revision >= from && range().contains(change.key()) &&
         !(change.after ? skips_puts : skips_deletions);
}

void append_watch_response(std::string& text, const Client& client, Index revision, int64_t id,
                           const PutFields& put) {
  client.append(text, Call::kStream, revision, [&](Out& out) {
    out.signed_number({2, "watch_id"}, id);
    put(out);
  });
}

size_t WatchMessages::size_of(const KeyChange& change) const {
  const auto size = [&](const Item& item) {
    return kEventKeyBytes + change.key().size() + (item ? item.view().value.size() : 0);
  };
  return size(change.after) + (request_.returns_old ? size(change.before) : 0);
}

std::string WatchMessages::next(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) {
  const ChangeList changes = log.to_watch(client_.ns, watched.seen);
  if (large_) return next_chunk(watched, changes, bytes_max);
  std::vector<const KeyChange*> matching;
  size_t bytes = 0;
  constexpr auto kAtOnce = static_cast<std::ptrdiff_t>(kChangesAtOnce);
  auto at = changes.after(watched.seen);
  while (at != changes.end() && bytes < bytes_max && turns_.compared < limits::kWatchComparesPerTurn) {
    if (changes.end() - at > kAtOnce && at[kAtOnce].revision == at->revision) {
      large_.emplace(LargeRevision{at->revision});
      turns_.unfinished = request_.id;
      break;
    }
    watched.seen = at->revision;
    for (; at != changes.end() && at->revision == watched.seen; ++at, ++turns_.compared) {
      if (!request_.wants(*at)) continue;
      matching.push_back(&*at);
      bytes += size_of(*at);
    }
  }
  if (at == changes.end()) watched.seen = std::max(watched.seen, changes.last(applied));
  client_.store().meter().add(matching.size() * limits::kRedisFindWork);
  if (!matching.empty()) last_sent_ = matching.back()->revision;
  return events(matching, watched.seen);
}

std::string WatchMessages::next_chunk(WatchList& watched, const ChangeList& changes, size_t bytes_max) {
  LargeRevision& large = *large_;
  const EtcdNumbering& numbering = client_.numbering();
  large.begin = changes.after(large.revision.prev());
  const std::ptrdiff_t count = changes.after(large.revision) - large.begin;
  for (; !large.message && large.measured < count; ++large.measured, ++turns_.compared) {
    if (turns_.compared >= limits::kWatchComparesPerTurn) return {};
    client_.store().meter().add(limits::kLookedKeyWork);
    const KeyChange& change = large.begin[large.measured];
    const size_t bytes = request_.wants(change) ? event_size(numbering, change, request_.returns_old) : 0;
    const bool is_full = large.bytes > 0 && large.bytes + bytes > limits::kEtcdFragmentBytes;
    if (request_.wants_fragments && bytes > 0 && is_full) break;
    large.bytes += bytes;
  }
  if (!large.message && large.bytes > 0) {
    large.message.emplace(client_, Call::kStream, large.revision, [&](Out& out) {
      out.signed_number({2, "watch_id"}, request_.id);
      out.flag({7, "fragment"}, large.measured < count);
      out.gap({kEvents, large.bytes, std::bind_front(&WatchMessages::emit_events, this)});
    });
  }
  std::string text;
  if (large.message) {
    const Progress written = large.message->write_some(bytes_max, text);
    turns_.is_broken = written.error.has_value();
    if (!written.is_done) return text;
    last_sent_ = large.revision;
    large.message.reset();
    large.bytes = 0;
  }
  if (large.measured < count) return text;
  watched.seen = large.revision;
  large_.reset();
  turns_.unfinished.reset();
  return text;
}

Progress WatchMessages::emit_events(const EtcdNumbering& numbering, const Gap::Emit& emit) {
  LargeRevision& large = *large_;
  for (bool goes_on = true; goes_on && large.written < large.measured; ++large.written) {
    client_.store().meter().add(limits::kLookedKeyWork);
    const KeyChange& change = large.begin[large.written];
    const auto put = [&](Out& out) { put_event(out, change, request_.returns_old); };
    goes_on = (!request_.wants(change) || emit(event_size(numbering, change, request_.returns_old), put)) &&
              ++turns_.compared < limits::kWatchComparesPerTurn;
  }
  return {large.written == large.measured};
}

std::string WatchMessages::events(std::span<const KeyChange* const> changes, Index revision) const {
  std::string text;
  while (!changes.empty()) {
    size_t count = request_.wants_fragments ? 1 : changes.size();
    for (size_t bytes = size_of(*changes.front()); count < changes.size(); ++count) {
      bytes += size_of(*changes[count]);
      if (bytes > limits::kEtcdFragmentBytes) break;
    }
    append_watch_response(text, client_, revision, request_.id, [&](Out& out) {
      out.flag({7, "fragment"}, count < changes.size());
      out.messages(kEvents, changes.first(count),
                   [&](const KeyChange* change) { put_event(out, *change, request_.returns_old); });
    });
    changes = changes.subspan(count);
  }
  return text;
}

// A client resumes after the last revision that it received, so it never gets a revision before its start
// revision. A client that didn't request progress notifications gets one only if its resume point is about to
// be compacted.
std::string WatchMessages::progress(const WatchList& watched, bool is_last) {
  if (large_) return {};
  const Index compacted = client_.store().change_log().of(client_.ns).compacted();
  const bool is_at_risk =
      is_last || (compacted && 2 * last_sent_.value < compacted.value + watched.seen.value);
  const bool is_wanted = request_.reports_progress && !is_last && watched.seen.next() >= request_.from;
  const bool is_needed =
      (request_.resumes || request_.reports_progress) && is_at_risk && watched.seen > last_sent_;
  if (!is_wanted && !is_needed) return {};
  last_sent_ = watched.seen;
  std::string text;
  append_watch_response(text, client_, watched.seen, request_.id, [](Out&) {});
  return text;
}

std::string WatchMessages::compacted(Index revision) const {
  if (large_) return {};
  std::string text;
  append_watch_response(text, client_, Index{}, request_.id, [&](Out& out) {
    out.flag({4, "canceled"}, true);
    out.revision({5, "compact_revision"}, revision.next());
  });
  return text;
}

}  // namespace patronus::etcd
