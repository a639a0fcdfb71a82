#include "io/services/etcd/watch_messages.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "io/base/limits.h"
#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

// What a key takes in a message besides its name and value, at most.
constexpr size_t kEventKeyBytes = 64;

void put_event(Out& out, const KeyChange& change, bool returns_old) {
  if (!change.after) out.choice({1, "type"}, 1, "DELETE");
  out.message({2, "kv"}, [&] {
    put_key(out, change.after ? change.after.view()
                              : KeyView{.key = change.key(), .mod_revision = change.revision});
  });
  if (const std::optional<KeyView> old = returns_old ? change.replaced() : std::nullopt)
    out.message({3, "prev_kv"}, [&] { put_key(out, *old); });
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
  const ChangeList changes = log.of(client_.ns);
  std::vector<const KeyChange*> wanted;
  size_t bytes = 0;
  auto at = changes.after(watched.seen);
  while (at != changes.end() && bytes < bytes_max && compared_ < limits::kWatchComparesPerTurn) {
    watched.seen = at->revision;
    for (; at != changes.end() && at->revision == watched.seen; ++at, ++compared_) {
      if (!request_.wants(*at)) continue;
      wanted.push_back(&*at);
      bytes += size_of(*at);
    }
  }
  if (at == changes.end()) watched.seen = std::max(watched.seen, applied);
  if (!wanted.empty()) told_ = wanted.back()->revision;
  return events(wanted, watched.seen);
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
      out.messages({11, "events"}, changes.first(count),
                   [&](const KeyChange* change) { put_event(out, *change, request_.returns_old); });
    });
    changes = changes.subspan(count);
  }
  return text;
}

// A client resumes after the revision that it was told last, so it is told none before its own.
// One that hasn't asked is told only if the history is about to lose its place.
std::string WatchMessages::progress(const WatchList& watched, bool is_last) {
  const Index compacted = client_.store().change_log().of(client_.ns).compacted();
  const bool is_at_risk = is_last || (compacted && 2 * told_.value < compacted.value + watched.seen.value);
  const bool is_wanted = request_.reports_progress && !is_last && watched.seen.next() >= request_.from;
  const bool is_needed =
      (request_.resumes || request_.reports_progress) && is_at_risk && watched.seen > told_;
  if (!is_wanted && !is_needed) return {};
  told_ = watched.seen;
  std::string text;
  append_watch_response(text, client_, watched.seen, request_.id, [](Out&) {});
  return text;
}

std::string WatchMessages::compacted(Index revision) const {
  std::string text;
  append_watch_response(text, client_, Index{}, request_.id, [&](Out& out) {
    out.flag({4, "canceled"}, true);
    out.number({5, "compact_revision"}, revision.next().value);
  });
  return text;
}

}  // namespace patronus::etcd
