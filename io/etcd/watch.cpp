#include "io/etcd/watch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "io/api/watch.h"
#include "io/etcd/call.h"
#include "io/etcd/range.h"
#include "io/limits.h"
#include "io/streams/watches.h"

namespace patronus::etcd {
namespace {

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

void put_event(json::Writer& out, const KeyChange& change, bool returns_old) {
  out.begin_object();
  if (!change.after) out.field("type", "DELETE");
  put_key(out.begin_object("kv"),
          change.after ? change.after.view() : KeyView{.key = change.key(), .mod_revision = change.revision});
  out.end();
  if (const std::optional<KeyView> old = returns_old ? change.replaced() : std::nullopt) {
    put_key(out.begin_object("prev_kv"), *old);
    out.end();
  }
  out.end();
}

// Appends the events of one revision that the watch wants. Returns their size.
size_t append_events(std::string& events, const std::vector<UnseenChanges::Change>& changes,
                     const WatchRequest& request) {
  const size_t before = events.size();
  for (const auto& [ns, change] : changes) {
    if (!request.wants(*change)) continue;
    if (!events.empty()) events += ',';
    json::Writer out(events);
    put_event(out, *change, request.returns_old);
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
  return change.revision >= from && range().contains(change.key()) &&
         !(change.after ? skips_puts : skips_deletions);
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
  UnseenChanges unseen(watched, log);
  std::vector<UnseenChanges::Change> changes;
  while (bytes < bytes_max && compared < limits::kWatchComparesPerTurn) {
    const std::optional<Index> revision = unseen.next(changes);
    watched.seen = std::max(watched.seen, revision.value_or(applied));
    if (!revision) break;
    for (size_t i = 0; i < requests_.size(); ++i) bytes += append_events(events[i], changes, requests_[i]);
    compared += changes.size() * requests_.size();
  }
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

std::string WatchMessages::compacted(Index revision) const {
  std::string lines;
  for (const WatchRequest& request : requests_) {
    lines += message(header_of(node_, Index{}), request.id, [&](json::Writer& out) {
      out.field("canceled", true);
      put_number(out, "compact_revision", revision.next().value);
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
