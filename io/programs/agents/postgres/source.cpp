#include "io/programs/agents/postgres/source.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/client/event_stream.h"
#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl::postgres {
namespace {

constexpr int kCompacted = 410;

Question watch_request(const std::set<std::string>& namespaces, uint64_t seen, const Marker& marker) {
  contract::WantedWatches body;
  for (const std::string& ns : namespaces) body.watches.push_back({ns, "", Index{seen + 1}});
  body.watches.push_back({marker.ns, marker.key, Index{marker.revision}});
  return to(contract::kWatchLists).with(body).repeatable();
}

void take_event(const client::WatchEvent& event, const std::set<std::string>& namespaces,
                const TakeChange& take) {
  if (event.name != "put" && event.name != "delete") return;
  const auto parsed = json::parse(event.data, {.bytes_max = limits::kCtlAnswerBytesMax});
  const auto* item = parsed.if_ok();
  if (item == nullptr) throw Failure::passing("the cluster sent a change that is not valid JSON");
  const std::string ns = text_of(*item, "namespace");
  if (namespaces.contains(ns)) take(ns, *item, event.name == "delete");
}

// Reads one watch stream and advances `seen`. Returns at the marker's revision, or earlier if the node closes
// the stream.
HttpReply watch_until(Cluster& cluster, const std::set<std::string>& namespaces, uint64_t& seen,
                      const Marker& marker, const TakeChange& take) {
  client::EventStream stream([&](uint64_t revision, const std::vector<client::WatchEvent>& events) {
    if (revision <= marker.revision) {
      for (const client::WatchEvent& event : events) take_event(event, namespaces, take);
    }
    seen = std::clamp(revision, seen, marker.revision);
  });
  // An exception must not pass through libcurl.
  std::exception_ptr thrown;
  Question request = watch_request(namespaces, seen, marker);
  request.on_part = [&](std::string_view part) {
    try {
      if (!thrown) stream.feed(part);
    } catch (...) {
      thrown = std::current_exception();
    }
    if (thrown || seen == marker.revision) cluster.end_by(std::chrono::steady_clock::now());
    return true;
  };
  HttpReply reply = cluster.ask(request);
  cluster.end_by(std::chrono::steady_clock::time_point::max());
  if (thrown) std::rethrow_exception(thrown);
  return reply;
}

}  // namespace

Failure failure_of(const HttpReply& reply) {
  if (reply.status == 0) return Failure::passing(reply.error);
  std::string detail = problem_of(reply).detail;
  if (detail.empty()) detail = "the node returned status " + std::to_string(reply.status);
  if (reply.status == 401 || reply.status == 403) {
    return Failure::lasting(detail +
                                "; the export requires an administrator login, or a PATRONUS_TOKEN from "
                                "patronusctl token add export --role admin",
                            kNotAllowed);
  }
  const bool has_no_quorum = reply.status == 503 || reply.status == 504;
  return Failure::passing("cluster error: " + detail, has_no_quorum ? kNoQuorum : kError);
}

uint64_t integer_of(const picojson::value& object, const std::string& field) {
  if (!object.is<picojson::object>() || !object.get(field).is<int64_t>())
    throw Failure::passing("the cluster's response is missing the field " + field);
  return static_cast<uint64_t>(object.get(field).get<int64_t>());
}

std::string cluster_id_of(Cluster& cluster) {
  const auto reply = status_of(cluster);
  if (reply.status != 200) throw failure_of(reply);
  std::string id = reply->cluster_id;
  if (id.empty() || !is_lower_hex(id))
    throw Failure::passing("the node has not joined a cluster yet", kNoQuorum);
  return id;
}

bool read_pages(Cluster& cluster, const std::string& path, const TakePage& take) {
  std::string cursor;
  while (true) {
    const HttpReply reply = cluster.ask(question_to(http::Method::kGet, path + cursor, {}));
    if (reply.status == kCompacted) return false;
    if (reply.status != 200) throw failure_of(reply);
    const picojson::value page = json_of(reply);
    // Treating a malformed page as an empty list would delete all rows.
    if (!page.get("items").is<picojson::array>())
      throw Failure::passing("the response to GET " + path + " is not a list");
    if (!take(array_of(page, "items")) || !page.get("cursor").is<std::string>()) return true;
    cursor = "&cursor=" + percent_encoded(text_of(page, "cursor"));
  }
}

uint64_t read_changes(Cluster& cluster, const std::set<std::string>& namespaces, uint64_t seen,
                      const Marker& marker, const TakeChange& take) {
  // A node ends a stream when it drains, or when the reader falls behind the history. The next request goes
  // on, or says why it can't.
  bool was_in_vain = false;
  while (seen < marker.revision) {
    const uint64_t before = seen;
    const HttpReply reply = watch_until(cluster, namespaces, seen, marker, take);
    if (reply.status == kCompacted) break;
    if (!reply.was_streamed) throw failure_of(reply);
    if (std::exchange(was_in_vain, seen == before) && was_in_vain)
      throw Failure::passing("the cluster closed the change stream without sending any changes");
  }
  return seen;
}

}  // namespace patronus::ctl::postgres
