// Trials about what the dashboard shows live, and of the past: WebSockets, their tickets, and a node's
// history.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/api/limits.h"
#include "io/base/time_text.h"
#include "io/json/members.h"
#include "sim/scenarios/procedures/talks.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class SocketTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  // RFC 6455, section 5.2.
  enum Opcode : uint8_t { kText = 1, kClose = 8, kPing = 9, kPong = 10 };
  struct Frame {
    uint8_t opcode;
    std::string payload;
  };

  void a_ticket_works_once();
  void a_socket_ends_with_a_reason();
  void history_is_what_happened();

  // Asks for a WebSocket, and demands this status.
  std::unique_ptr<Talk> open(HostId node, const std::string& query, const std::string& headers, int status);
  std::string ticket();
  static std::string frame(Opcode opcode, const std::string& payload);
  static std::optional<Frame> take_frame(std::string& heard);
  // The payload of the next frame of this kind.
  std::string await(Talk& talk, Opcode opcode, Duration patience);
  void expect_close(Talk& talk, int code, Duration patience, const std::string& why);
};

}  // namespace

std::vector<Trials::Trial> SocketTrials::all() {
  const auto apart = [this](uint32_t nodes, void (SocketTrials::*trial)()) {
    return [this, nodes, trial] { try_apart(calm_profile(nodes), Special{}, trial); };
  };
  return {
      {"a ticket works once", true, apart(3, &SocketTrials::a_ticket_works_once)},
      {"a socket ends with a reason", true, apart(1, &SocketTrials::a_socket_ends_with_a_reason)},
      {"history is what happened", true, apart(3, &SocketTrials::history_is_what_happened)},
  };
}

std::unique_ptr<Trials> socket_trials(Examination& shared) { return std::make_unique<SocketTrials>(shared); }

std::unique_ptr<Talk> SocketTrials::open(HostId node, const std::string& query, const std::string& headers,
                                         int status) {
  // Key and answer are the example of RFC 6455, section 1.3.
  const std::string request =
      plain("GET /api/v1/ws/metrics" + query,
            headers +
                "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n");
  auto talk = std::make_unique<Talk>(client(1), node, request);
  if (!within(10s, [&] { return !talk->heard().empty(); }) && is_upset()) throw GiveUp{};
  const HttpAnswer answer = hear(*talk, "a WebSocket");
  if (answer.status != status && is_upset()) throw GiveUp{};
  expect(answer, status, "a WebSocket" + query);
  expect_that(status != 101 || answer.headers.find("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=") != std::string::npos,
              "a WebSocket is accepted with a wrong key");
  return talk;
}

std::string SocketTrials::ticket() {
  const HttpAnswer made = insist(ask_as_admin(any(), "POST", "/api/v1/ws/ticket"), 200, "a ticket");
  return "?ticket=" + json::text_of(read(made), "ticket");
}

// Masked with zeros.
std::string SocketTrials::frame(Opcode opcode, const std::string& payload) {
  return std::string{static_cast<char>(0x80 | opcode), static_cast<char>(0x80 | payload.size()), 0, 0, 0, 0} +
         payload;
}

std::optional<SocketTrials::Frame> SocketTrials::take_frame(std::string& heard) {
  const auto byte = [&](size_t at) -> size_t { return static_cast<unsigned char>(heard[at]); };
  const size_t head = heard.size() >= 2 && byte(1) == 126 ? 4 : 2;
  if (heard.size() < head) return std::nullopt;
  const size_t size = head == 4 ? byte(2) << 8 | byte(3) : byte(1);
  if (heard.size() < head + size) return std::nullopt;
  Frame found{static_cast<uint8_t>(byte(0) & 0x0F), heard.substr(head, size)};
  heard.erase(0, head + size);
  return found;
}

std::string SocketTrials::await(Talk& talk, Opcode opcode, Duration patience) {
  std::optional<Frame> found;
  const auto has_come = [&] {
    do found = take_frame(talk.heard());
    while (found && found->opcode != opcode);
    return found.has_value();
  };
  if (within(patience, has_come)) return found->payload;
  if (is_upset()) throw GiveUp{};
  fail("a WebSocket sends no frame of kind " + std::to_string(opcode));
}

void SocketTrials::expect_close(Talk& talk, int code, Duration patience, const std::string& why) {
  const std::string payload = await(talk, kClose, patience);
  expect_that(payload.starts_with(std::string{static_cast<char>(code >> 8), static_cast<char>(code)}),
              "a WebSocket is not closed with " + std::to_string(code) + " after " + why + ": " + payload);
  expect_end(talk, why);
}

void SocketTrials::a_ticket_works_once() {
  calm_down();
  const std::string first = ticket();
  const std::string unused = ticket();
  (void)open(any(), "", "", 401);
  (void)open(any(), "?ticket=x" + first.substr(first.find('=') + 1), "", 401);
  (void)insist(get(any(), "/api/v1/ws/metrics"), 426, "a request that is no WebSocket");
  const std::unique_ptr<Talk> talk = open(any(), first, "", 101);
  (void)open(any(), first, "", 401);
  const picojson::value sample = read({200, "", await(*talk, kText, 2 * limits::kSampleInterval)});
  if (is_upset()) throw GiveUp{};
  expect_that(json::text_of(sample, "type") == "cluster" &&
                  json::text_of(sample.get("metrics"), "leader") == leader()->name(),
              "the cluster is shown as " + sample.serialize());
  if (tape_.chance(100)) {
    pass(limits::kSocketTicketLife + 1s);
  } else {
    (void)insist(ask_as_admin(any(), "POST", "/api/v1/auth/logout"), 204, "a logout");
  }
  (void)open(any(), unused, "", 401);
}

void SocketTrials::a_socket_ends_with_a_reason() {
  calm_down();
  const std::unique_ptr<Talk> talk = open(any(), "", bearer(), 101);
  speak(*talk, frame(kText, "ignored") + frame(kPing, "echo"), 8);
  expect_that(await(*talk, kPong, 1s) == "echo", "a ping is answered with another text");
  const Duration check = limits::kSocketCheckInterval + 1s;
  switch (tape_.choose(5)) {
    case 0:
      talk->say(frame(kClose, "\x03\xe8"));
      return expect_close(*talk, 1000, 1s, "the client's close");
    case 1:
      talk->say(std::string("\x81\x00", 2));
      return expect_close(*talk, 1002, 1s, "a frame without a mask");
    case 2:
      expect(ask(ask_as_admin(any(), "POST", "/api/v1/auth/logout")), 204, "a logout");
      return expect_close(*talk, 1008, check, "a logout");
    case 3:
      return expect_close(*talk, 1011, limits::kSocketSilenceMax + 2 * check, "pings without an answer");
    default:
      nodes_.front()->drain(100ms, {});
      return expect_close(*talk, 1012, 1s, "the node was told to stop");
  }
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
    for (int i = 0; i < requests.back(); ++i) (void)ask(get(first.id(), "/health/live"));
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
