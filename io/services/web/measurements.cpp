#include "io/services/web/measurements.h"

#include <algorithm>
#include <optional>

#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/services/web/limits.h"

namespace patronus {
namespace {

std::string cluster_message(const Status& status, int64_t wall_ms) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("type", "cluster").field("timestamp", rfc3339(wall_ms));
  out.begin_object("metrics");
  json::text_or_null(out, "leader", status.leader);
  out.field("term", status.term.value)
      .field("revision", status.applied.value)
      .field("nodes", status.nodes.size())
      .field("nodes_healthy", status.nodes_healthy)
      .field("failure_tolerance", status.failure_tolerance)
      .field("state_bytes", status.state_bytes)
      .field("sessions", status.sessions);
  out.finish();
  return text;
}

std::string path_message(const PathKey& key, const sdwan::Sample& sample) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("type", "path").field("timestamp", rfc3339(sample.at.unix_ms));
  out.field("path_id", path_id(key)).begin_object("metrics");
  sdwan::write_measured(out, sample);
  out.finish();
  return text;
}

sdwan::Sample sample_of(const PathVerdict& verdict, int64_t wall_ms) {
  return {WallTime{wall_ms}, verdict.latency_us, verdict.jitter_us,
          verdict.loss_ppm,  verdict.score,      verdict.loss_ppm < 1'000'000};
}

}  // namespace

void Measurements::take(Now now, const Status& status, const Tables& tables, const sdwan::Samples* samples,
                        Streams& streams) {
  next_ = now.mono + limits::kSampleInterval;
  ++number_;
  latest_.clear();
  const int64_t wall_ms = now.wall.unix_ms;
  latest_.push_back(cluster_message(status, wall_ms));
  const auto& paths = tables.paths();
  auto at = paths.size() > limits::kSampledPathsMax ? paths.lower_bound(next_path_) : paths.begin();
  for (size_t i = 0; i < std::min(paths.size(), limits::kSampledPathsMax); ++i, ++at) {
    if (at == paths.end()) at = paths.begin();
    const auto& [key, state] = *at;
    std::optional<sdwan::Sample> sample = samples == nullptr ? std::nullopt : samples->latest(key);
    if (!sample && state) sample = sample_of(state->verdict, wall_ms);
    if (sample) latest_.push_back(path_message(key, *sample));
  }
  next_path_ = at == paths.end() ? PathKey{} : at->first;
  for (const ConnId conn : readers_) streams.wake(conn);
}

// If new samples arrive while a client still reads the previous ones, it gets the rest from the new ones.
MessageSource::State MeasurementReader::send(websocket::Connection& to, size_t room) {
  for (size_t sent = 0; next_ > 0 || number_ != shared_.number_;) {
    if (next_ == 0) number_ = shared_.number_;
    if (next_ < shared_.latest_.size()) {
      if (sent >= room) return State::kHasMore;
      to.send(shared_.latest_[next_]);
      sent += shared_.latest_[next_].size();
      ++next_;
    }
    if (next_ >= shared_.latest_.size()) next_ = 0;
  }
  return State::kSentAll;
}

}  // namespace patronus
