#include "io/services/history/queries.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "io/base/time_text.h"
#include "io/contract/cluster/timeseries.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/storage/history/thinning.h"

namespace patronus::api {
namespace {

// Three digits after the point are enough, and a float has no more than seven.
double rounded(float value) { return std::round(double{value} * 1e3) / 1e3; }

void write_value(json::Writer& out, std::string_view name, const history::Summary& summary, float value) {
  out.key(name);
  if (summary.seconds == 0)
    out.null();
  else
    out.value(rounded(value));
}

// Writes the array "samples".
void write_samples(json::Writer& out, std::span<const history::Point> points,
                   std::span<const history::Column> columns) {
  out.begin_array("samples");
  for (const history::Point& point : points) {
    out.begin_object().field("at", rfc3339(point.at * 1'000));
    for (size_t i = 0; i < std::min(columns.size(), point.values.size()); ++i) {
      const history::Summary& summary = point.values[i];
      const std::string name(columns[i].name);
      write_value(out, name, summary, summary.mean);
      if (columns[i].extreme == history::Extreme::kMax) write_value(out, "max_" + name, summary, summary.max);
      if (columns[i].extreme == history::Extreme::kMin) write_value(out, "min_" + name, summary, summary.min);
    }
    out.end();
  }
  out.end();
}

}  // namespace

std::optional<int64_t> number_in(const http::Request& request, const Parameter& parameter) {
  const std::string* text = request.param(parameter.name);
  if (text == nullptr) return parameter.schema.standard;
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), number);
  if (error != std::errc() || end != text->data() + text->size()) return std::nullopt;
  return number < parameter.schema.min || number > parameter.schema.max ? std::nullopt
                                                                        : std::optional(number);
}

bool wants_history(const http::Request& request) {
  return std::ranges::any_of(request.query, [](const http::QueryParam& one) {
    return one.name == kHistoryFrom.name || one.name == kHistoryTo.name || one.name == kHistoryPoints.name;
  });
}

Checked<history::Query> history_query(const http::Request& request, int64_t now_ms) {
  const auto time_of = [&](const Parameter& parameter, int64_t standard) -> std::optional<int64_t> {
    const std::string* text = request.param(parameter.name);
    if (text == nullptr) return standard;
    const std::optional<int64_t> ms = parse_time(*text);
    return ms ? std::optional(*ms / 1'000) : std::nullopt;
  };
  history::Query query;
  const std::optional<int64_t> to = time_of(kHistoryTo, now_ms / 1'000 + 1);
  const std::optional<int64_t> from =
      time_of(kHistoryFrom, to.value_or(0) - limits::kHistoryRangeDefaultSeconds);
  if (!to || !from)
    return Problem::bad_request("bad_parameter",
                                "from and to must be timestamps such as 2026-03-01T12:00:00Z");
  if (*from >= *to) return Problem::bad_request("bad_parameter", "from must be before to");
  const std::optional<int64_t> points = number_in(request, kHistoryPoints);
  if (!points)
    return Problem::bad_request(
        "bad_parameter", "points must be an integer from 3 to " + std::to_string(limits::kHistoryPointsMax));
  query.from = *from;
  query.to = *to;
  query.step = history::step_for(*from, *to, *points);
  return query;
}

void write_history(json::Writer& out, const history::Answer& answer, const std::string& track,
                   std::span<const history::Column> columns) {
  out.field("from", rfc3339(answer.query.from * 1'000)).field("to", rfc3339(answer.query.to * 1'000));
  out.field("step_seconds", answer.query.step);
  const auto at = answer.tracks.find(track);
  write_samples(out, at == answer.tracks.end() ? std::span<const history::Point>() : at->second, columns);
}

namespace {

Step get_timeseries(View& node, Call& call, Now now) {
  history::Query query = TRY(history_query(call.request, node.cluster_stamp(now).wall_ms));
  query.tracks = {std::string(history::kNodeTrack), std::string(history::kPeerTracks)};
  return AskHistory{std::move(query), [self = node.self](const history::Answer& answer, Now) -> Step {
                      std::string body;
                      json::Writer out(body);
                      out.begin_object().field("node", self);
                      write_history(out, answer, std::string(history::kNodeTrack), history::kNodeColumns);
                      out.begin_array("others");
                      for (const auto& [track, points] : answer.tracks) {
                        if (!track.starts_with(history::kPeerTracks)) continue;
                        out.begin_object().field("node", track.substr(history::kPeerTracks.size()));
                        write_samples(out, points, history::kPeerColumns);
                        out.end();
                      }
                      out.finish();
                      return json_response(200, std::move(body));
                    }};
}

const Operation kHistoryOperations[] = {
    {.route = contract::kGetTimeseries,
     .id = "timeseries",
     .summary = "Get up to 30 days of this node's measurements of itself and its peers",
     .description = "Each sample contains the mean over `step_seconds`, and the maximum as `max_...`. There "
                    "are no samples for periods when the node was not running.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kHistoryFrom, kHistoryTo, kHistoryPoints, kAboutNode},
     .results = {{200, "The samples, oldest first."}},
     .handler = get_timeseries},
};

}  // namespace

std::span<const Operation> history_operations() { return kHistoryOperations; }

}  // namespace patronus::api
