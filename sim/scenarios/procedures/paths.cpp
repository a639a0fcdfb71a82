// The health of a path outlives the leader that measured it, and the next leader goes on measuring.
#include <algorithm>

#include "io/base/time_text.h"
#include "sim/scenarios/procedures/trials.h"
#include "sim/world/lines.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kSourceEndpoint = "line1.example:7000";
constexpr const char* kDestinationEndpoint = "line2.example:7000";

class PathTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return {{"paths outlive their leader", profile_.probes && nodes_.size() >= 3,
             [this] { paths_outlive_their_leader(); }}};
  }

 private:
  void paths_outlive_their_leader();
  // Creates a site or a policy, and returns its id.
  std::string create(const std::string& kind, const std::string& body);
  // Waits until all nodes have this status for the path. Returns since when the path has it.
  int64_t await_status(const PathKey& path, PathStatus status, const std::string& event);
  void check_figures(const Host& node);
};

}  // namespace

std::unique_ptr<Trials> path_trials(Examination& shared) { return std::make_unique<PathTrials>(shared); }

void PathTrials::paths_outlive_their_leader() {
  calm_down();
  Lines& lines = nodes_.front()->lines();
  const auto create_site = [&](const std::string& address) {
    lines.set(address, {tape_.between(1ms, 60ms)});
    return create("sites", R"({"name":")" + address + R"(","endpoints":[{"address":")" + address +
                               R"(","interface_type":"lte"}]})");
  };
  const PathKey path{create_site(kSourceEndpoint), kSourceEndpoint, create_site(kDestinationEndpoint),
                     kDestinationEndpoint};
  (void)create("policies", R"({"name":"measured","source_site":")" + path.source_site +
                               R"(","destination_site":")" + path.destination_site + "\"}");
  const int64_t since_ms = await_status(path, PathStatus::kUp, "its policy was created");

  Host& first = *leader();
  first.crash(tape_.chance(300));
  pass(profile_.by_slowest_clock(4 * profile_.election_timeout));
  first.start();
  wait_until_ready();
  if (leader() == &first) throw GiveUp{};
  calm_down();
  pass(20 * profile_.probe_interval);
  if (const int64_t now_ms = await_status(path, PathStatus::kUp, "an election"); now_ms != since_ms)
    fail("an election changes a path's `since` from " + rfc3339(since_ms) + " to " + rfc3339(now_ms));

  lines.set(kDestinationEndpoint, {.is_dead = true});
  (void)await_status(path, PathStatus::kDown, "its line died");
  lines.set(kDestinationEndpoint, {10ms});
  (void)await_status(path, PathStatus::kUp, "its line came back");
  check_figures(host(any()));
}

std::string PathTrials::create(const std::string& kind, const std::string& body) {
  const HttpAnswer response = ask({any(), "POST", "/api/v1/" + kind, admin_.token, body, ""});
  const bool is_unavailable = response.status == 503 || response.status == 504;
  if (response.status == 507 || (is_unavailable && is_upset())) throw GiveUp{};
  expect(response, 201, "creating one of the " + kind);
  return text_between(response.body, R"("id":")", "\"");
}

int64_t PathTrials::await_status(const PathKey& path, PathStatus status, const std::string& event) {
  const auto has_status = [&](const Host* node) {
    if (!node->is_up()) return false;
    const auto& paths = node->node().store().tables().paths();
    const auto found = paths.find(path);
    return found != paths.end() && found->second && found->second->verdict.status == status;
  };
  const Instant limit = events_.now() + profile_.by_slowest_clock(60s);
  for (; !std::all_of(nodes_.begin(), nodes_.end(), has_status); pass(50ms)) {
    if (events_.now() < limit) continue;
    if (is_upset()) throw GiveUp{};
    fail("a path has the wrong status long after " + event);
  }
  return nodes_.front()->node().store().tables().paths().at(path)->since_wall_ms;
}

// Each node counts the endpoints that it probes and reaches itself. The counts must agree with the leader's.
void PathTrials::check_figures(const Host& node) {
  std::string text;
  for (const Instant limit = events_.now() + profile_.by_slowest_clock(10s); events_.now() < limit;
       pass(500ms)) {
    text = ask({node.id(), "GET", "/metrics", "", "", ""}).body;
    if (!node.is_up()) throw GiveUp{};
    const Tables& tables = node.node().store().tables();
    uint64_t reachable = 0;
    for (const auto& [id, site] : tables.sites()) {
      for (const SiteEndpoint& endpoint : site.fields.endpoints) {
        const EndpointState* state = tables.endpoint(id, endpoint.address);
        if (state != nullptr && state->reachable) ++reachable;
      }
    }
    if (number_after(text, "\npatronus_endpoints ") == tables.endpoint_count() &&
        number_after(text, "\npatronus_endpoints_reachable ") == reachable)
      return;
  }
  if (is_upset()) throw GiveUp{};
  fail("a node counts other endpoints than there are: " +
       text_between(text, "\npatronus_endpoints ", "# HELP patronus_paths "));
}

}  // namespace patronus::sim
