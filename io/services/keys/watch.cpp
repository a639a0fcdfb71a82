#include "io/services/keys/watch.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/base/limits.h"
#include "io/contract/codec.h"
#include "io/node/operations/access.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/view.h"
#include "io/node/streams/watches.h"
#include "io/protocols/http/syntax.h"
#include "io/services/keys/key_json.h"

namespace patronus::api {
namespace {

std::optional<Index> revision_in(std::string_view text) {
  const std::optional<uint64_t> value = http::parse_number(text);
  return value && *value <= limits::kCounterMax ? std::optional(Index{*value}) : std::nullopt;
}

Problem bad_watch(std::string detail) { return Problem::bad_request("bad_parameter", std::move(detail)); }

// `watches`: the positions of those that the change belongs to; empty if the client has only one.
std::string event_of(std::string_view ns, const KeyChange& change, const std::vector<size_t>& watches) {
  const contract::KeyEvent data{change.after
                                    ? content_of(change.after.view(), true)
                                    : contract::KeyContent{.key = contract::AnyBytes::of(change.key()),
                                                           .mod_revision = change.revision},
                                watches, std::string(watches.empty() ? "" : ns)};
  return (change.after ? "event: put\ndata: " : "event: delete\ndata: ") + contract::to_json(data) + "\n";
}

std::string id_of(Index revision) { return "id: " + std::to_string(revision.value) + "\n"; }

// `applied` has everything that was committed before the request. So if the client has seen more, then in a
// state that was lost since, and it may also have missed changes.
std::optional<Problem> compacted_problem(const WatchList& watched, const ChangeLog& log, Index applied) {
  if (watched.seen > applied)
    return Problem::gone("compacted", "the cluster is at revision " + std::to_string(applied.value) +
                                          " because an older state was restored; list the namespace again "
                                          "and watch from the returned revision");
  const std::optional<Index> compacted = compacted_for(watched, log);
  if (!compacted || MUTANT(kIgnoreCompaction)) return std::nullopt;
  return Problem::gone(
      "compacted",
      "changes up to revision " + std::to_string(compacted->value) +
          " are no longer available; list the namespace again and watch from the returned revision");
}

// The last id that the client has seen; nullopt if it doesn't resume.
Checked<std::optional<Index>> last_event_id(const http::Request& request) {
  const std::string* last = request.header("last-event-id");
  if (last == nullptr || last->empty()) return std::nullopt;
  const std::optional<Index> seen = revision_in(*last);
  if (!seen) return bad_watch("Last-Event-ID is not a valid event ID");
  return seen;
}

std::vector<size_t> watches_of(const WatchList& watched, std::string_view ns, const KeyChange& change) {
  std::vector<size_t> found;
  for (size_t i = 0; i < watched.all.size(); ++i) {
    const Watch& watch = watched.all[i];
    if (change.revision >= watch.from && ns == watch.ns && change.key().starts_with(watch.prefix))
      found.push_back(i);
  }
  return found;
}

std::string progress_event(const WatchList& watched) {
  const std::string revision = std::to_string(watched.seen.value);
  return "event: progress\ndata: {\"revision\":" + revision + "}\nid: " + revision + "\n\n";
}

}  // namespace

Checked<WatchList> understand_watch(const http::Request& request, const ChangeLog& log, Index applied) {
  WatchList watched{{{request.path_param("namespace"), "", {}}}, applied};
  Watch& watch = watched.all.front();
  if (const auto fault = namespace_fault(watch.ns)) return bad_watch(*fault);
  if (const std::string* prefix = request.param("prefix")) watch.prefix = *prefix;
  if (const std::optional<Index> seen = TRY(last_event_id(request))) {
    watched.seen = *seen;
  } else if (const std::string* from = request.param("from_revision")) {
    const std::optional<Index> first = revision_in(*from);
    if (!first || !*first) return bad_watch("from_revision must be a revision number of 1 or greater");
    watched.seen = first->prev();
  }
  if (const auto compacted = compacted_problem(watched, log, applied)) return *compacted;
  return watched;
}

Checked<WatchList> understand_watches(const Call& call, const NamespaceCheck& check, const ChangeLog& log,
                                      Index applied) {
  const std::optional<Index> seen = TRY(last_event_id(call.request));
  contract::WantedWatches wanted;
  const auto check_names = [&](json::Fields& in) {
    for (size_t i = 0; i < wanted.watches.size(); ++i) {
      const auto fault = namespace_fault(wanted.watches[i].ns);
      const std::string place = "watches[" + std::to_string(i) + "]";
      if (fault && !in.is_wrong(place)) in.error(place + ".namespace", *fault);
    }
    if (in.has("watches") && wanted.watches.empty()) in.error("watches", "must contain at least one watch");
  };
  const BodyLimits most{limits::kWatchListBytesMax, 4 * limits::kWatchesPerStream + 1};
  if (auto wrong = read_into(wanted, call, check_names, most)) return *wrong;
  WatchList watched;
  for (const auto& [ns, prefix, from] : wanted.watches) {
    // One watch may have begun later than another.
    watched.all.push_back({ns, prefix, seen ? std::max(from, seen->next()) : from ? from : applied.next()});
  }
  watched.is_named = true;
  watched.seen = watched.all.front().from.prev();
  for (const Watch& watch : watched.all) {
    watched.seen = std::min(watched.seen, watch.from.prev());
    if (const auto forbidden = check(watch.ns)) return *forbidden;
  }
  if (const auto compacted = compacted_problem(watched, log, applied)) return *compacted;
  return watched;
}

std::string next_events(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) {
  std::string events;
  size_t compared = 0;
  UnseenChanges unseen(watched, log, applied);
  std::vector<UnseenChanges::Change> changes;
  bool is_rest = watched.taken > 0;
  while (const std::optional<Index> revision = unseen.next(changes, watched.taken)) {
    std::string of_revision;  // without the empty line that ends the last event
    for (const auto& [ns, change] : changes) {
      const std::vector<size_t> found = watches_of(watched, ns, *change);
      compared += watched.all.size();
      if (found.empty()) continue;
      if (!of_revision.empty()) of_revision += "\n";
      of_revision += event_of(ns, *change, watched.is_named ? found : std::vector<size_t>());
    }
    if (watched.taken > 0) return of_revision.empty() ? events : events + of_revision + "\n";
    watched.seen = *revision;
    // The revision's earlier events had no id.
    if (std::exchange(is_rest, false) && of_revision.empty()) events += progress_event(watched);
    if (!of_revision.empty()) events += of_revision + id_of(*revision) + "\n";
    if (events.size() >= bytes_max || compared >= limits::kWatchComparesPerTurn) return events;
  }
  watched.seen = std::max(watched.seen, unseen.last());
  return events;
}

Problem too_many_watches() {
  return Problem::too_many_requests("too_many_watches",
                                    "you have too many watches on this node; close some of them", 1);
}

namespace {

class EventFormat final : public WatchFormat {
 public:
  std::string next(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) override {
    return next_events(watched, log, applied, bytes_max);
  }
  std::string progress(const WatchList& watched, bool) override { return progress_event(watched); }
  std::string compacted(Index revision) const override {
    return "event: compacted\ndata: {\"revision\":" + std::to_string(revision.value) + "}\n\n";
  }
};

Step begin_watch(View& node, const Call& call, Checked<WatchList>&& read, Now now) {
  WatchList watched = TRY(std::move(read));
  if (!node.gateway.watches().has_room(call.caller->user, watched.all.size())) return too_many_watches();
  http::Response response;
  response.headers.push_back({"Content-Type", "text/event-stream"});
  // The first event tells the client from which revision it may resume, even if nothing has changed yet.
  response.body = "retry: " + std::to_string(in_ms(limits::kWatchRetry)) + "\n\n" + progress_event(watched);
  return BeginStream{std::move(response),
                     std::make_unique<WatchStream>(call.conn, std::move(watched), *call.caller, node.gateway,
                                                   now, std::make_unique<EventFormat>())};
}

Step watch_keys(View& node, Call& call, Now now) {
  const StateView& store = node.state;
  return begin_watch(node, call, understand_watch(call.request, store.change_log(), store.applied()), now);
}

Step watch_lists(View& node, Call& call, Now now) {
  const StateView& store = node.state;
  const auto check = [&](std::string_view ns) {
    return namespace_problem(node.gateway, *call.caller, Action::kRead, ns);
  };
  return begin_watch(node, call, understand_watches(call, check, store.change_log(), store.applied()), now);
}

constexpr Parameter kLastEventId{
    "Last-Event-ID", kInteger,
    "The last revision that the client has seen. Takes precedence over from_revision."};

// The events `progress` and `compacted` have only the last field.
Object event_data() {
  Object data = contract::joined_tables(
      Object(contract::table_of<contract::KeyEvent>()),
      {{"revision", optional(kInteger), "The only field of progress and compacted events."}});
  data.name = "WatchEvent";
  return data;
}
const Object kEventData = event_data();
const DeclaredResponse kEventStream{200,
                                    "The stream. The schema describes the data of each event.",
                                    {},
                                    object(kEventData),
                                    "text/event-stream"};

const Operation kWatchOperations[] = {
    // Keys may be called "watch" too, so only a GET leads here. To read that key, clients escape a letter:
    // /%77atch.
    {.route = contract::kWatchKeys,
     .id = "watchKeys",
     .summary = "Watch key changes as Server-Sent Events",
     .description =
         "Returns an event stream. `put` carries the key as of that revision, `delete` carries the key's "
         "name, and `progress` confirms that all changes up to its revision have been sent. An event's ID is "
         "its revision: send it to any node as Last-Event-ID to resume after that event. Events of the same "
         "revision form a group, and only the last one has an ID. The node closes the stream when it is "
         "draining or can no longer verify the session. To read a key named watch, use /%77atch.",
     .need = Need::kViewer,
     .freshness = Freshness::kCaughtUp,
     .is_exact = true,
     .query = {{"prefix", kText, "Filter by key prefix."},
               {"from_revision", integer(1), contract::kAboutFromRevision}},
     .headers = {kLastEventId},
     .results = {kEventStream},
     .errors = {410},
     .handler = watch_keys},
    // A namespace may be called "watch", so only a POST leads here.
    {.route = contract::kWatchLists,
     .id = "watchLists",
     .summary = "Open multiple watches over one connection",
     .description =
         "Returns the same stream as a single watch, but the data of `put` and `delete` events also includes "
         "`namespace` and `watches`, the zero-based indexes of the matching watches in the request. To "
         "resume, send the same list with the last event's ID as Last-Event-ID. If the client reads too "
         "slowly, the stream ends with `compacted` and the client must list its keys again.",
     .need = Need::kMember,
     .programs = Programs::kAll,  // the handler checks the namespaces in the body
     .freshness = Freshness::kCaughtUp,
     .writes = false,
     .is_exact = true,
     .headers = {kLastEventId},
     .body = {.schema = object<contract::WantedWatches>(), .is_large = true},
     .results = {kEventStream},
     .errors = {410},
     .handler = watch_lists},
};

}  // namespace

std::span<const Operation> watch_operations() { return kWatchOperations; }

}  // namespace patronus::api
