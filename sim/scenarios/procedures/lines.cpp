#include "sim/scenarios/procedures/lines.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "io/base/time_text.h"
#include "io/json/members.h"
#include "io/sdwan/limits.h"

namespace patronus::sim {

using namespace std::chrono_literals;

uint32_t score_of_line(double latency_us, double jitter_us, double loss) {
  const double delay_ms = latency_us / 2000 + 2 * (jitter_us / 1000);
  const double by_delay = 0.024 * delay_ms + 0.11 * std::max(0.0, delay_ms - 177.3);
  const double by_loss = 30 * std::log(1 + 15 * loss);
  return static_cast<uint32_t>(std::lround(100 * std::clamp((94.2 - by_delay - by_loss) / 94.2, 0.0, 1.0)));
}

void LineTrials::measuring(const std::function<void()>& trial) {
  places_.clear();
  silent_.clear();
  seen_.clear();
  seen_at_ = {};
  is_first_ = true;
  const auto rest = [this] {
    lines().cut_all(false);
    lines().set_on_arrival(nullptr);
    for (Host* one : nodes_) one->measure(profile_.probes);
  };
  for (Host* one : nodes_) one->measure(true);
  try {
    tidily(trial);
  } catch (const GiveUp&) {
    rest();
    throw;
  }
  rest();
}

std::string LineTrials::make_site(size_t endpoints, const std::function<Lines::Line()>& draw) {
  picojson::array all(endpoints);
  std::vector<std::string> addresses;
  for (Json& endpoint : all) {
    endpoint = draw_endpoint();
    const Lines::Line line = draw();
    auto& address = endpoint.get<Fields>()["address"];
    const std::string place = std::to_string(++users_) + ".example:7000";
    if (line.is_dead && tape_.chance(200)) address = Json("nowhere" + place);
    // The verdicts on all these paths must fit into a segment of the log, however small it is.
    if (address.get<std::string>().size() > 40) address = Json("line" + place);
    addresses.push_back(address.get<std::string>());
    // Before any node probes it.
    lines().set(addresses.back(), line);
  }
  const std::string id =
      json::text_of(make("sites", {{"name", Json(new_name())}, {"endpoints", Json(all)}}), "id");
  for (const std::string& address : addresses) places_.push_back({id, address});
  return id;
}

Lines::Line LineTrials::draw_line() {
  const Duration delay = tape_.chance(300) ? tape_.between(60ms, 400ms) : tape_.between(1ms, 60ms);
  return {delay, {}, 0, !places_.empty() && tape_.chance(250)};
}

const Store* LineTrials::newest() {
  const auto first = std::find_if(nodes_.begin(), nodes_.end(), [&](const Host* one) {
    return one->is_up() && one->node().knows_as_leader() && one->node().store().applied() >= seen_at_;
  });
  return first == nodes_.end() ? nullptr : &(*first)->node().store();
}

// A path gets another `since` when it gets another status, and only then.
void LineTrials::note(const Store& store) {
  seen_at_ = store.applied();
  for (const auto& [key, state] : store.tables().paths()) {
    if (!state) continue;
    const auto [at, is_new] = seen_.try_emplace(key, *state);
    const bool is_other = at->second.verdict.status != state->verdict.status;
    const bool has_other_time = at->second.since_wall_ms != state->since_wall_ms;
    // The cluster's time stands still until a clock that was set back has caught up.
    const bool may_stand_still = is_other && profile_.time_may_be_corrected();
    if (!is_new && is_other != has_other_time && !may_stand_still)
      fail("a path has " + std::string(is_other ? "another" : "the same") + " status, and is so since " +
           rfc3339(state->since_wall_ms) + ", before since " + rfc3339(at->second.since_wall_ms));
    at->second = *state;
  }
}

void LineTrials::await(const std::string& event) {
  const Instant limit = events_.now() + profile_.by_slowest_clock(60s);
  std::string difference = "there is no leader";
  while (!difference.empty()) {
    if (events_.now() >= limit) {
      // A new leader may have results from before the event.
      if (is_upset()) throw GiveUp{};
      fail("long after " + event + ", " + difference);
    }
    pass(50ms);
    const Store* store = newest();
    if (store == nullptr) continue;
    note(*store);
    difference = difference_in(store->tables());
  }
}

std::string LineTrials::difference_in(const Tables& tables) const {
  std::set<std::string> sites;
  for (const Place& place : places_) {
    sites.insert(place.site);
    const EndpointState* state = tables.endpoint(place.site, place.address);
    const bool is_reachable = answers(place.site, place.address);
    if (state == nullptr || state->reachable != is_reachable)
      return place.address + " does not count as " + (is_reachable ? "reachable" : "unreachable");
  }
  for (const auto& [key, state] : tables.paths()) {
    if (!sites.contains(key.source_site)) continue;
    const std::string difference = difference_of(tables, key, state);
    if (!difference.empty())
      return "the path from " + key.source_endpoint + " to " + key.destination_endpoint + " " + difference;
  }
  return {};
}

std::string LineTrials::difference_of(const Tables& tables, const PathKey& key,
                                      const std::optional<PathState>& state) const {
  bool is_needed = false;
  uint32_t bound_us = UINT32_MAX;
  for (const auto& [id, policy] : tables.policies()) {
    const PolicyFields& fields = policy.fields;
    if (!fields.enabled || fields.source_site != key.source_site ||
        fields.destination_site != key.destination_site)
      continue;
    is_needed = true;
    bound_us = std::min(bound_us, fields.max_latency_us.value_or(UINT32_MAX));
  }
  if (!is_needed) return state ? "is measured though its policy is off" : "";
  if (!state) return "has no verdict";
  if (!answers(key.source_site, key.source_endpoint) ||
      !answers(key.destination_site, key.destination_endpoint)) {
    const PathVerdict down{key, PathStatus::kDown, 0, 0, 1'000'000, 0};
    return state->verdict == down ? "" : "is not down";
  }
  const Duration delay =
      lines().line(key.source_endpoint).delay + lines().line(key.destination_endpoint).delay;
  return difference_of(state->verdict, static_cast<uint32_t>(2 * delay / 1us), bound_us);
}

std::string LineTrials::difference_of(const PathVerdict& told, uint32_t latency_us, uint32_t bound_us) const {
  const uint32_t score = score_of_line(latency_us);
  const std::string figures = "has a latency of " + std::to_string(told.latency_us) + " us and a score of " +
                              std::to_string(told.score) + ", and its lines " + std::to_string(latency_us) +
                              " us and " + std::to_string(score);
  if (told.status == PathStatus::kDown) return "is down";
  if (told.loss_ppm != 0) return "loses " + std::to_string(told.loss_ppm) + " ppm";
  const bool is_degraded = told.status == PathStatus::kDegraded;
  if (is_first_) {
    const bool is_exact = told.latency_us == latency_us && told.jitter_us == 0 && told.score == score;
    if (!is_exact) return figures;
    const bool is_bad = score < limits::kScoreDegraded || latency_us > bound_us;
    return is_degraded == is_bad ? "" : is_degraded ? "is degraded" : "is not degraded";
  }
  // Smaller changes need not be written.
  const uint32_t off = std::max(told.latency_us, latency_us) - std::min(told.latency_us, latency_us);
  if (off >= limits::kLatencyChangeUs && off >= told.latency_us / 2) return figures;
  // Close to a limit, the status depends on what was before.
  constexpr uint32_t kClose = 5;
  const bool is_bad = score + kClose < limits::kScoreDegraded || latency_us / 11 > bound_us / 10;
  const bool is_good = score > limits::kScoreRestored + kClose && latency_us / 8 < bound_us / 10;
  if (is_bad && !is_degraded) return "is not degraded";
  return is_good && is_degraded ? "is degraded" : "";
}

void LineTrials::check_path(const Json& shown, const PathKey& key,
                            const std::optional<PathState>& state) const {
  static constexpr const char* kStatusNames[] = {"", "up", "degraded", "down"};
  Fields wanted{{"id", shown.get("id")},
                {"source_site", Json(key.source_site)},
                {"source_endpoint", Json(key.source_endpoint)},
                {"destination_site", Json(key.destination_site)},
                {"destination_endpoint", Json(key.destination_endpoint)}};
  if (!state) {
    for (const char* name : {"status", "latency_ms", "jitter_ms", "packet_loss_pct", "score", "since"})
      wanted[name] = Json();
  } else {
    const PathVerdict& verdict = state->verdict;
    wanted["status"] = Json(kStatusNames[static_cast<size_t>(verdict.status)]);
    wanted["latency_ms"] = Json(verdict.latency_us / 1e3);
    wanted["jitter_ms"] = Json(verdict.jitter_us / 1e3);
    wanted["packet_loss_pct"] = Json(verdict.loss_ppm / 1e4);
    wanted["score"] = Json(int64_t{verdict.score});
    wanted["since"] = Json(rfc3339(state->since_wall_ms));
  }
  if (Json(wanted).serialize() != shown.serialize())
    fail("a path is shown as " + shown.serialize() + ", not as " + Json(wanted).serialize());
}

// `reachable`: how many of its endpoints are.
void LineTrials::check_status(const Json& shown, size_t reachable, int64_t seen_ms) const {
  const size_t all = json::array_of(shown, "endpoints").size();
  const std::string status = reachable == 0 ? "inactive" : reachable < all ? "degraded" : "active";
  const std::string seen = seen_ms == 0 ? "-" : rfc3339(seen_ms);
  if (json::text_of(shown, "status") != status || json::text_of(shown, "last_seen") != seen)
    fail("a site is not " + status + ", seen " + seen + ": " + shown.serialize());
}

// Each policy selects the best of the paths that keep its limits.
void LineTrials::check_choices(HostId node) {
  const auto number = [](const Json& of, const char* name, double otherwise) {
    const Json& value = of.get(name);
    return value.is<double>() ? value.get<double>() : otherwise;
  };
  std::map<std::string, double> costs;
  for (const Json& site : list(node, "/api/v1/sites")) {
    for (const Json& endpoint : json::array_of(site, "endpoints"))
      costs[json::text_of(site, "id") + json::text_of(endpoint, "address")] =
          number(endpoint, "cost_per_gb", 0);
  }
  const auto texts = [](const std::vector<Json>& paths) {
    std::string text;
    for (const Json& path : paths) text += path.serialize();
    return text;
  };
  const std::vector<Json> paths = list(node, "/api/v1/paths");
  const std::vector<Json> policies = list(node, "/api/v1/policies");
  if (texts(list(node, "/api/v1/paths")) != texts(paths)) return;  // something was measured meanwhile
  constexpr double kAny = std::numeric_limits<double>::max();
  for (const Json& policy : policies) {
    std::string best = "-";
    std::pair badness{kAny, kAny};
    for (const Json& path : paths) {
      const std::string status = json::text_of(path, "status");
      const double latency = number(path, "latency_ms", 0);
      const double loss = number(path, "packet_loss_pct", 0);
      const bool may_be =
          json::is_true(policy, "enabled") && (status == "up" || status == "degraded") &&
          json::text_of(path, "source_site") == json::text_of(policy, "source_site") &&
          json::text_of(path, "destination_site") == json::text_of(policy, "destination_site") &&
          latency <= number(policy, "max_latency_ms", kAny) &&
          number(path, "jitter_ms", 0) <= number(policy, "max_jitter_ms", kAny) &&
          loss <= number(policy, "max_packet_loss_pct", kAny);
      if (!may_be) continue;
      const std::string prefer = json::text_of(policy, "prefer");
      const double by_score = 100 - number(path, "score", 0);
      const double cost =
          costs[json::text_of(path, "source_site") + json::text_of(path, "source_endpoint")] +
          costs[json::text_of(path, "destination_site") + json::text_of(path, "destination_endpoint")];
      const std::pair one = prefer == "score" ? std::pair(by_score, latency)
                                              : std::pair(prefer == "latency" ? latency
                                                          : prefer == "loss"  ? loss
                                                                              : std::round(cost * 1e6),
                                                          by_score);
      if (one >= badness) continue;
      badness = one;
      best = json::text_of(path, "id");
    }
    if (json::text_of(policy, "selected_path") != best)
      fail("a policy selects another path than " + best + ": " + policy.serialize());
  }
}

}  // namespace patronus::sim
