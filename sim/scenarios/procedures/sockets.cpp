// Trials about what the dashboard shows live, and of the past: WebSockets, their tickets, and a node's
// history.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "io/base/json/members.h"
#include "io/base/time_text.h"
#include "io/contract/limits.h"
#include "io/services/web/limits.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class SocketTrials final : public LeadingTrials {
 public:
  explicit SocketTrials(Examination& shared) : LeadingTrials(shared), clients_(shared.hands) {}
  std::vector<Trial> all() override;

 private:
  void a_ticket_works_once();
  void history_is_what_happened();

  // Asks any node for a WebSocket, and demands this status.
  std::unique_ptr<Talk> open(const std::string& ticket, int status);
  void await(Talk& talk, const std::string& text, Duration patience);
  std::string ticket();

  std::vector<std::unique_ptr<Exchange>>& clients_;
};

}  // namespace

std::vector<Trials::Trial> SocketTrials::all() {
  const auto apart = [this](uint32_t nodes, void (SocketTrials::*trial)()) {
    return [this, nodes, trial] { try_apart(calm_profile(nodes), Special{}, trial); };
  };
  return {
      {"a ticket works once", true, apart(3, &SocketTrials::a_ticket_works_once)},
      {"history is what happened", true, apart(3, &SocketTrials::history_is_what_happened)},
  };
}

std::unique_ptr<Trials> socket_trials(Examination& shared) { return std::make_unique<SocketTrials>(shared); }

std::unique_ptr<Talk> SocketTrials::open(const std::string& ticket, int status) {
  const std::string request =
      "GET /api/v1/ws/metrics?ticket=" + ticket +
      " HTTP/1.1\r\nHost: sim\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
  auto talk = std::make_unique<Talk>(*clients_.at(1), any(), request);
  await(*talk, "HTTP/1.1 " + std::to_string(status), 10s);
  return talk;
}

void SocketTrials::await(Talk& talk, const std::string& text, Duration patience) {
  if (within(patience, [&] { return talk.heard().find(text) != std::string::npos; })) return;
  if (is_upset()) throw GiveUp{};
  fail("the client of a WebSocket does not get " + text + ", but " + talk.heard().substr(0, 500));
}

std::string SocketTrials::ticket() {
  const HttpAnswer made = insist(ask_as_admin(any(), "POST", "/api/v1/ws/ticket"), 200, "a ticket");
  return json::text_of(read(made), "ticket");
}

// Each request goes to any node.
void SocketTrials::a_ticket_works_once() {
  calm_down();
  const std::string first = ticket();
  const std::string unused = ticket();
  const std::unique_ptr<Talk> talk = open(first, 101);
  (void)open(first, 401);
  await(*talk, R"("leader":")" + leader()->name() + "\"", 2 * limits::kSampleInterval);
  if (tape_.chance(100)) {
    pass(limits::kSocketTicketLife + 1s);
  } else {
    (void)insist(ask_as_admin(any(), "POST", "/api/v1/auth/logout"), 204, "a logout");
  }
  (void)open(unused, 401);
}

// A follower is killed after some seconds, in each of which the leader gets a known number of requests.
void SocketTrials::history_is_what_happened() {
  constexpr size_t kSeconds = 8;
  calm_down();
  Host& first = *leader();
  Host& lost = host(others(first.id()).front());
  const Instant start = events_.now();
  const int64_t from = first.clock().wall.unix_ms / 1'000;
  first.record_history();
  std::vector<double> requests;
  for (size_t second = 1; second <= kSeconds; ++second) {
    if (second == kSeconds / 2) {
      if (is_upset()) throw GiveUp{};
      lost.crash(false);
    }
    requests.push_back(tape_.choose(5));
    for (int i = 0; i < requests.back(); ++i) (void)ask(get(first.id(), "/api/v1/auth/methods"));
    (void)ask(get(first.id(), "/health/live"));  // which doesn't count
    pass(start + static_cast<int64_t>(second) * 1s - events_.now());
    first.record_history();
  }
  const std::string path = "/api/v1/metrics/timeseries?from=" + rfc3339_seconds(from + 1);
  const picojson::value fine = read(insist(get(first.id(), path), 200, "the history"));
  const picojson::value coarse = read(insist(get(first.id(), path + "&points=3"), 200, "the history"));
  const auto column = [](const picojson::value& of, const char* name) {
    std::vector<double> values;
    for (const picojson::value& sample : json::array_of(of, "samples"))
      values.push_back(sample.get(name).is<double>() ? sample.get(name).get<double>() : -1);
    return values;
  };
  if (&first != leader()) throw GiveUp{};
  const std::vector<double> highest = column(coarse, "max_requests_per_second");
  expect_that(column(fine, "requests_per_second") == requests && !highest.empty() && highest.size() <= 3 &&
                  std::ranges::max(highest) == std::ranges::max(requests),
              "requests are shown as " + fine.serialize() + " and " + coarse.serialize());
  expect_that(json::array_of(fine, "others").size() == 2, "other nodes are shown as " + fine.serialize());
  for (const picojson::value& other : json::array_of(fine, "others")) {
    const std::vector<double> reachable = column(other, "reachable_pct");
    expect_that(reachable.size() == kSeconds && reachable.front() == 100 &&
                    reachable.back() == (json::text_of(other, "node") == lost.name() ? 0 : 100),
                "a node is shown as " + other.serialize());
  }
  for (const char* wrong : {"&points=2", "&to=yesterday", "&to=1970-01-01T00:00:00Z"})
    expect(ask(get(first.id(), path + wrong)), 400, wrong);
}

}  // namespace patronus::sim
