#include "io/etcd/watch.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "io/api/watch.h"
#include "io/etcd/call.h"
#include "io/etcd/range.h"
#include "io/limits.h"
#include "io/streams/watches.h"

namespace patronus::etcd {
namespace {

using Changes = std::deque<KeyChange>;

// Nullopt is a request for progress.
using WatchWish = std::optional<WatchRequest>;

std::variant<WatchWish, Error> read_watch(const Message& in) {
  const std::optional<Message> wanted = in.message("create_request");
  if (!wanted && in.has("progress_request")) return WatchWish();
  if (!wanted)
    return Error{Code::kInvalidArgument,
                 "send a create_request, and close the connection to cancel the watch"};
  WatchRequest request;
  request.key = wanted->bytes("key");
  request.end = wanted->bytes("range_end");
  if (request.key.empty()) request.key = std::string(1, '\0');  // as in etcd
  if (!request.end.empty() && request.end != kNoEnd && request.end <= request.key)
    return Error{Code::kInvalidArgument, "mvcc: watcher range is empty"};
  request.from = Index{static_cast<uint64_t>(std::max<int64_t>(wanted->integer("start_revision"), 0))};
  for (const size_t filter : wanted->choices("filters", {"NOPUT", "NODELETE"}))
    (filter == 0 ? request.skips_puts : request.skips_deletions) = true;
  request.returns_old = wanted->boolean("prev_kv");
  request.reports_progress = wanted->boolean("progress_notify");
  request.id = static_cast<uint64_t>(std::max<int64_t>(wanted->integer("watch_id"), 0));
  return WatchWish(std::move(request));
}

// What all keys of the range begin with.
std::string common_prefix(const KeyRange& range) {
  if (range.is_one_key()) return std::string(range.first);
  if (range.end == kNoEnd) return {};
  const size_t size = std::min(range.first.size(), range.end.size());
  const auto different = std::mismatch(
      range.first.begin(), range.first.begin() + static_cast<std::ptrdiff_t>(size), range.end.begin());
  return std::string(range.first.begin(), different.first);
}

// What keys were before a revision; null if they didn't exist, or if that change was compacted.
using OldRecords = std::map<std::string_view, const Record*>;

// Of the keys that change from `first` to `last`. One pass for all of them: the log can be long.
OldRecords records_before(const Changes& log, Changes::const_iterator first, Changes::const_iterator last,
                          const WatchRequest& request, size_t& compared) {
  std::set<std::string_view> missing;
  std::for_each(first, last, [&](const KeyChange& change) {
    const bool is_new = change.record && change.record->create_revision == change.revision;
    if (request.wants(change) && !is_new) missing.insert(change.key);
  });
  OldRecords old;
  while (!missing.empty() && first != log.begin()) {
    --first;
    ++compared;
    if (first->ns == kNamespace && missing.erase(first->key) != 0)
      old[first->key] = first->record ? &*first->record : nullptr;
  }
  return old;
}

void put_event(json::Writer& out, const KeyChange& change, const Record* before) {
  out.begin_object();
  if (!change.record) out.field("type", "DELETE");
  out.begin_object("kv");
  if (change.record) {
    put_key(out, change.key, *change.record);
  } else {
    put_bytes(out, "key", change.key);
    put_number(out, "mod_revision", change.revision.value);
  }
  out.end();
  if (before != nullptr) {
    out.begin_object("prev_kv");
    put_key(out, change.key, *before);
    out.end();
  }
  out.end();
}

// Appends the events of one revision that the watch wants. Returns their size.
size_t append_events(std::string& events, const Changes& log, Changes::const_iterator first,
                     const Changes::const_iterator& last, const WatchRequest& request, size_t& compared) {
  const size_t before = events.size();
  OldRecords old;
  if (request.returns_old) old = records_before(log, first, last, request, compared);
  for (; first != last; ++first) {
    ++compared;
    // A change that a filter leaves out is still what the key's next change replaces.
    const bool is_tracked =
        request.returns_old && first->ns == kNamespace && request.range().contains(first->key);
    const Record* replaced =
        is_tracked ? std::exchange(old[first->key], first->record ? &*first->record : nullptr) : nullptr;
    if (!request.wants(*first)) continue;
    if (!events.empty()) events += ',';
    json::Writer out(events);
    put_event(out, *first, replaced);
  }
  return events.size() - before;
}

bool has_id(const std::vector<WatchRequest>& requests, uint64_t id) {
  return std::any_of(requests.begin(), requests.end(),
                     [id](const WatchRequest& one) { return one.id == id; });
}

std::string message(const Header& header, uint64_t watch_id, const PutFields& put) {
  std::string text;
  json::Writer out(text);
  out.begin_object().begin_object("result");
  put_header(out, header);
  put_number(out, "watch_id", watch_id);
  put(out);
  out.finish();
  return text + "\n";
}

}  // namespace

bool WatchRequest::wants(const KeyChange& change) const {
  return change.ns == kNamespace && change.revision >= from && range().contains(change.key) &&
         !(change.record ? skips_puts : skips_deletions);
}

std::string WatchMessages::created(Index revision) const {
  std::string lines;
  for (const WatchRequest& request : requests_)
    lines += message(header_of(node_, revision), request.id,
                     [](json::Writer& out) { out.field("created", true); });
  return lines;
}

std::string WatchMessages::next(WatchList& watched, const ChangeLog& log, Index applied,
                                size_t bytes_max) const {
  std::vector<std::string> events(requests_.size());  // of each watch, with commas between
  size_t bytes = 0;
  size_t compared = 0;
  bool is_current = true;
  // A revision's changes belong together.
  for (auto at = log.after(watched.seen); at != log.all().end() && is_current;) {
    watched.seen = at->revision;
    const auto last = log.after(watched.seen);
    for (size_t i = 0; i < requests_.size(); ++i)
      bytes += append_events(events[i], log.all(), at, last, requests_[i], compared);
    at = last;
    is_current = bytes < bytes_max && compared < limits::kWatchComparesPerTurn;
  }
  if (is_current) watched.seen = std::max(watched.seen, applied);
  std::string lines;
  for (size_t i = 0; i < requests_.size(); ++i) {
    if (events[i].empty()) continue;
    lines += message(header_of(node_, watched.seen), requests_[i].id,
                     [&](json::Writer& out) { out.key("events").raw("[" + events[i] + "]"); });
  }
  return lines;
}

std::string WatchMessages::progress(const WatchList& watched) const {
  std::string lines;
  for (const WatchRequest& request : requests_) {
    if (request.reports_progress)
      lines += message(header_of(node_, watched.seen), request.id, [](json::Writer&) {});
  }
  return lines;
}

std::string WatchMessages::compacted(const ChangeLog& log) const {
  std::string lines;
  for (const WatchRequest& request : requests_) {
    lines += message(header_of(node_, Index{}), request.id, [&](json::Writer& out) {
      out.field("canceled", true);
      put_number(out, "compact_revision", log.compacted().next().value);
    });
  }
  return lines;
}

api::Step watch(api::Services& node, api::Call& call, Now now) {
  std::variant<std::vector<WatchWish>, Error> read =
      understand_all<WatchWish>(call.request, Call::kStream, read_watch);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto& wishes = std::get<std::vector<WatchWish>>(read);
  const Store& store = node.gateway.store();
  const Index applied = store.applied();
  WatchList watched{{}, applied};
  std::vector<WatchRequest> requests;
  for (WatchWish& wish : wishes) {
    if (!wish) continue;
    if (!wish->from) wish->from = applied.next();
    while (!requests.empty() && (wish->id == 0 || has_id(requests, wish->id))) ++wish->id;
    // A revision of the future is waited for.
    watched.seen = std::min(watched.seen, wish->from.prev());
    watched.all.push_back({std::string(kNamespace), common_prefix(wish->range()), wish->from});
    requests.push_back(std::move(*wish));
  }
  // The id -1 stands for all watches of the stream.
  const std::string progress =
      requests.size() == wishes.size()
          ? ""
          : message(header_of(node, watched.seen), 0, [](json::Writer& out) { out.field("watch_id", "-1"); });
  if (requests.empty()) return api::json_response(200, progress);
  if (!node.gateway.watches().has_room(call.caller->user, requests.size())) return api::too_many_watches();
  auto messages = std::make_unique<const WatchMessages>(node, std::move(requests));
  http::Response response = api::json_response(200, messages->created(applied) + progress);
  return api::BeginStream{std::move(response),
                          std::make_unique<WatchStream>(call.conn, std::move(watched), *call.caller,
                                                        node.gateway, now, std::move(messages))};
}

}  // namespace patronus::etcd
