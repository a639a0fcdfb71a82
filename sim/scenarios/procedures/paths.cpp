// Trials about paths: what sites, paths and policies show must be what the lines do.
#include <algorithm>

#include "io/json/members.h"
#include "io/sdwan/probe_key.h"
#include "sim/scenarios/procedures/lines.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class PathTrials final : public LineTrials {
 public:
  using LineTrials::LineTrials;
  std::vector<Trial> all() override;

 private:
  void paths_are_as_their_lines();
  void make_policy(const std::string& source, const std::string& destination, bool enabled);
  void change_a_line();
  void renew_a_key();
  void check_shown(HostId node);
  void check_site(const Json& shown, const Host& one) const;
  void check_figures(HostId node);
};

}  // namespace

std::vector<Trials::Trial> PathTrials::all() {
  return {
      {"paths are as their lines", true, [this] { measuring([this] { paths_are_as_their_lines(); }); }},
  };
}

std::unique_ptr<Trials> path_trials(Examination& shared) { return std::make_unique<PathTrials>(shared); }

void PathTrials::paths_are_as_their_lines() {
  const auto draw = [this] { return draw_line(); };
  const std::string first = make_site(1 + tape_.choose(2), draw);
  const std::string second = make_site(1 + tape_.choose(2), draw);
  make_policy(first, second, true);
  if (tape_.chance(300)) make_policy(first, second, true);
  if (tape_.chance(700)) make_policy(second, first, tape_.chance(300));
  await("sites are new");
  check_shown(any());
  restart(host(any()));
  await("a node has restarted");
  expect_changes();
  if (tape_.chance(400)) {
    renew_a_key();
  } else {
    change_a_line();
  }
  for (const Host* one : nodes_) check_shown(one->id());
  check_choices(any());
  check_filters(any());
  check_summary(any());
  check_figures(any());
}

void PathTrials::make_policy(const std::string& source, const std::string& destination, bool enabled) {
  static constexpr const char* kPreferences[] = {"score", "latency", "loss", "cost"};
  Fields fields{{"name", Json(new_name())},
                {"enabled", Json(enabled)},
                {"source_site", Json(source)},
                {"destination_site", Json(destination)},
                {"prefer", Json(kPreferences[tape_.choose(4)])}};
  const Duration latency =
      2 * (lines().line(places_.front().address).delay + lines().line(places_.back().address).delay);
  // A path may have just this latency, and not a microsecond more.
  const uint32_t limit = tape_.choose(3);
  if (limit > 0) fields["max_latency_ms"] = Json(static_cast<double>(latency / 1us - (limit - 1)) / 1e3);
  if (tape_.chance(300)) fields["max_packet_loss_pct"] = Json(tape_.choose(2) * 1.5);
  (void)make("policies", fields);
}

// It becomes slower or faster, or it dies and comes back.
void PathTrials::change_a_line() {
  const std::string address = places_[tape_.choose(static_cast<uint32_t>(places_.size()))].address;
  Lines::Line line = lines().line(address);
  if (address == places_.front().address || tape_.chance(500)) {
    line.delay = line.delay > 60ms ? tape_.between(1ms, 10ms) : tape_.between(200ms, 400ms);
    lines().set(address, line);
    return await("a line has another delay");
  }
  for (int i = 0; i < 2; ++i) {
    line.is_dead = !line.is_dead;
    lines().set(address, line);
    await(line.is_dead ? "a line has died" : "a line has come back");
  }
}

// Until its responders have the new key, the site counts as silent.
void PathTrials::renew_a_key() {
  const std::string site = places_.back().site;
  const std::string place = "/api/v1/sites/" + site;
  const std::string before = sure(get(any(), place + "/probe-key")).body;
  Json shown = read(any(), place);
  for (Json& endpoint : shown.get("endpoints").get<picojson::array>())
    endpoint.get<Fields>().erase("reachable");
  const Fields fields{{"name", shown.get("name")},
                      {"endpoints", shown.get("endpoints")},
                      {"key_generation", Json(int64_t{2})}};
  expect(sure({any(), "PUT", place, admin_.token, Json(fields).serialize(), ""}), 200, "renewing a key");
  silent_.insert(site);
  await("a site's key was renewed");
  const std::string text = sure(get(any(), place + "/probe-key")).body;
  const std::optional<std::string> key = sdwan::read_probe_key(text, site);
  if (!key || key == sdwan::read_probe_key(before, site)) fail("a renewed key is " + text);
  lines().install_key(site, *key);
  silent_.clear();
  await("a site has its new key");
}

// The node shows the verdicts that are in its state.
void PathTrials::check_shown(HostId node) {
  Host& one = host(node);
  const auto tables = [&]() -> const Tables& {
    if (!one.is_up()) throw GiveUp{};
    return one.node().store().tables();
  };
  const auto seen = [&] {
    int64_t sum_ms = 0;
    for (const Place& place : places_) {
      const EndpointState* state = tables().endpoint(place.site, place.address);
      sum_ms += state == nullptr ? 0 : state->seen_wall_ms;
    }
    return sum_ms;
  };
  // Until nothing was measured meanwhile.
  for (int i = 0; i < 5; ++i) {
    const auto before = tables().paths();
    const int64_t seen_before = seen();
    const std::vector<Json> paths = list(node, "/api/v1/paths");
    const std::string place = "/api/v1/paths/" + json::text_of(paths.front(), "id");
    const Json first = read(node, place);
    const std::vector<Json> sites = list(node, "/api/v1/sites");
    if (tables().paths() != before || seen() != seen_before) continue;
    if (paths.size() != before.size() || first.serialize() != paths.front().serialize())
      fail("a list has " + std::to_string(paths.size()) + " paths, and not first " + first.serialize());
    auto path = paths.begin();
    for (const auto& [key, state] : before) check_path(*path++, key, state);
    for (const Json& site : sites) {
      if (is_own(site)) check_site(site, one);
    }
    expect(sure_head(get(node, place)), 200, "HEAD " + place);
    return;
  }
}

// Here endpoints have been reachable or not for a while.
void PathTrials::check_site(const Json& shown, const Host& one) const {
  const std::string id = json::text_of(shown, "id");
  const picojson::array& endpoints = json::array_of(shown, "endpoints");
  size_t reachable = 0;
  int64_t seen_ms = 0;
  for (const Json& endpoint : endpoints) {
    const std::string address = json::text_of(endpoint, "address");
    const bool is_reachable = answers(id, address);
    if (json::text_of(endpoint, "reachable") != (is_reachable ? "true" : "false"))
      fail(address + " is shown as " + endpoint.serialize());
    if (is_reachable) ++reachable;
    if (const EndpointState* state = one.node().store().tables().endpoint(id, address))
      seen_ms = std::max(seen_ms, state->seen_wall_ms);
  }
  check_status(shown, reachable, seen_ms);
  const int64_t age_ms = one.node().cluster_stamp(one.clock()).wall_ms - seen_ms;
  constexpr int64_t kAgeMaxMs = 75'000;
  if (reachable > 0 && !profile_.time_may_be_corrected() && (age_ms < -1'000 || age_ms > kAgeMaxMs))
    fail("a site that answers was last seen " + std::to_string(age_ms) + " ms ago");
}

// Each node counts what it probes and reaches itself.
void PathTrials::check_figures(HostId node) {
  std::string text;
  for (const Instant limit = events_.now() + 10s; events_.now() < limit; pass(500ms)) {
    if (!host(node).is_up()) throw GiveUp{};
    const Tables& tables = host(node).node().store().tables();
    uint64_t reachable = 0;
    for (const auto& [id, site] : tables.sites()) {
      for (const SiteEndpoint& endpoint : site.fields.endpoints) {
        const EndpointState* state = tables.endpoint(id, endpoint.address);
        if (state != nullptr && state->reachable) ++reachable;
      }
    }
    const uint64_t all = tables.endpoint_count();
    text = sure({node, "GET", "/metrics", "", "", ""}).body;
    if (number_after(text, "\npatronus_endpoints ") == all &&
        number_after(text, "\npatronus_endpoints_reachable ") == reachable)
      return;
  }
  if (is_upset()) throw GiveUp{};
  fail("a node counts other endpoints than there are: " +
       text_between(text, "\npatronus_endpoints ", "# HELP patronus_paths "));
}

}  // namespace patronus::sim
