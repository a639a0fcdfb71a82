// What the dashboard's streams say about sites and paths.
#include <algorithm>
#include <optional>

#include "io/base/json/writer.h"
#include "io/base/time_text.h"
#include "io/services/sdwan/probes/site_health.h"
#include "io/services/sdwan/service.h"
#include "io/services/web/event_finder.h"

namespace patronus::api {
namespace {

std::string path_message(const PathKey& key, const sdwan::Sample& sample) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("type", "path").field("timestamp", rfc3339(sample.at.unix_ms));
  out.field("path_id", path_id(key)).begin_object("metrics");
  sdwan::write_measured(out, sample);
  out.finish();
  return text;
}

sdwan::Sample sample_of_verdict(const PathVerdict& verdict, int64_t wall_ms) {
  return {WallTime{wall_ms}, verdict.latency_us, verdict.jitter_us,
          verdict.loss_ppm,  verdict.score,      verdict.loss_ppm < 1'000'000};
}

// Updates `known` for one key. The caller passes all keys in order, and `at` is the current position; skipped
// keys are erased. Returns true if the status is new, has changed, or has changed and changed back. A time
// that moves backwards, because the cluster's clock was corrected, is not a change.
template <typename Map>
bool note_status(Map& known, typename Map::iterator& at, const typename Map::key_type& key,
                 const typename Map::mapped_type& value) {
  while (at != known.end() && at->first < key) at = known.erase(at);
  if (at == known.end() || key < at->first) {
    known.emplace_hint(at, key, value);
    return true;
  }
  const bool is_new = at->second.first != value.first || at->second.second < value.second;
  at->second = value;
  ++at;
  return is_new;
}

}  // namespace

// A node that doesn't probe sends the measurements that are stored in the cluster's state.
void SdwanService::add_samples(WallTime now, std::vector<std::string>& messages) {
  const auto& paths = state.tables().paths();
  auto at = paths.size() > limits::kSampledPathsMax ? paths.lower_bound(next_sampled_path) : paths.begin();
  for (size_t i = 0; i < std::min(paths.size(), limits::kSampledPathsMax); ++i, ++at) {
    if (at == paths.end()) at = paths.begin();
    const auto& [key, known] = *at;
    std::optional<sdwan::Sample> sample = samples == nullptr ? std::nullopt : samples->latest(key);
    if (!sample && known) sample = sample_of_verdict(known->verdict, now.unix_ms);
    if (sample) messages.push_back(path_message(key, *sample));
  }
  next_sampled_path = at == paths.end() ? PathKey{} : at->first;
}

// The state has the latest status of each site and path, and since when. An event's revision is one at which
// the status had changed already. So a client that resumes may hear of a status twice, but never misses one.
void SdwanService::add_status_events(int64_t since_ms, std::vector<ClusterEvent>& found) {
  const Tables& tables = state.tables();
  const Index revision = state.applied();
  // A site that was never probed has no time.
  since_ms = std::max<int64_t>(since_ms, 1);
  auto site = site_statuses.begin();
  for (const auto& [id, entity] : tables.sites()) {
    const sdwan::SiteHealth health = sdwan::health_of(tables, entity);
    const bool is_new = note_status(site_statuses, site, id, {health.status, health.since_wall_ms});
    if (!is_new || health.since_wall_ms < since_ms) continue;
    found.push_back(make_event("site", revision, health.since_wall_ms, [&](json::Writer& out) {
      out.field("action", "status").field("id", entity.id).field("name", entity.fields.name);
      out.field("status", health.status);
    }));
  }
  site_statuses.erase(site, site_statuses.end());
  auto path = path_statuses.begin();
  for (const auto& [key, known] : tables.paths()) {
    const bool is_new =
        known && note_status(path_statuses, path, key, {known->verdict.status, known->since_wall_ms});
    if (!is_new || known->since_wall_ms < since_ms) continue;
    found.push_back(make_event("path", revision, known->since_wall_ms, [&](json::Writer& out) {
      out.field("id", path_id(key)).field("status", sdwan::path_status_text(known->verdict.status));
      out.field("source_site", key.source_site).field("destination_site", key.destination_site);
      out.field("source_endpoint", key.source_endpoint);
      out.field("destination_endpoint", key.destination_endpoint);
    }));
  }
  path_statuses.erase(path, path_statuses.end());
}

}  // namespace patronus::api
