// Trials about how long connections live. Idle ones are closed, those with a request under way are kept, and
// a node that stops answers all requests that came in time.
#include <memory>
#include <vector>

#include "sim/scenarios/procedures/talks.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// What io/http/limits.h promises.
constexpr Duration kHeadTime = 10s;
constexpr Duration kBodyTime = 30s;
constexpr Duration kIdleTime = 75s;
constexpr Duration kUnreadTime = 30s;
constexpr Duration kLookEvery = 100ms;
// Nodes look at their connections four times a second.
constexpr Duration kLateByMost = 250ms + kLookEvery + 100ms;

constexpr const char* kDocument = "/api/v1/openapi.json";

class ConnectionTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  // A client that stops in the middle of something.
  struct Idler {
    const char* who;
    Duration time;     // until the node closes the connection
    int status;        // of the answer that it gets then; 0: none
    const char* more;  // what it says every second
    std::unique_ptr<Talk> talk;
    bool is_gone = false;
  };

  void who_says_nothing_is_let_go();
  void who_came_in_time_is_served();
  void an_upload_is_awaited();

  void look_at(Idler& idler, const Host& node, Duration passed);
  void expect_last(Talk& talk, int status, const Host& node, const std::string& who);
};

}  // namespace

std::vector<Trials::Trial> ConnectionTrials::all() {
  const auto apart = [this](uint32_t nodes, void (ConnectionTrials::*trial)()) {
    return [this, nodes, trial] { try_apart(calm_profile(nodes), Special{}, trial); };
  };
  return {
      {"who says nothing is let go", true, apart(1, &ConnectionTrials::who_says_nothing_is_let_go)},
      {"who came in time is served", true, apart(3, &ConnectionTrials::who_came_in_time_is_served)},
      {"an upload is awaited", true, apart(3, &ConnectionTrials::an_upload_is_awaited)},
  };
}

std::unique_ptr<Trials> connection_trials(Examination& shared) {
  return std::make_unique<ConnectionTrials>(shared);
}

// The node may not wait longer for anybody, nor may it close the connection earlier.
void ConnectionTrials::look_at(Idler& idler, const Host& node, Duration passed) {
  const std::string who = idler.who;
  if (idler.is_gone) return;
  if (!idler.talk->has_ended()) {
    if (passed > idler.time + kLateByMost)
      fail(who + " still has a connection after " + std::to_string(in_ms(passed)) + " ms");
    return;
  }
  idler.is_gone = true;
  if (passed < idler.time) fail(who + " loses the connection after " + std::to_string(in_ms(passed)) + " ms");
  if (idler.status != 0) expect_whole(hear(*idler.talk, who), idler.status, node, who);
  if (!idler.talk->heard().empty()) fail(who + " hears more than there is to say: " + idler.talk->heard());
}

void ConnectionTrials::who_says_nothing_is_let_go() {
  const Host& node = host(any());
  const size_t size = ask({node.id(), "GET", kDocument, "", "", ""}).body.size();
  const auto talk = [&](const std::string& text) {
    return std::make_unique<Talk>(client(1), node.id(), text);
  };
  const std::string upload = plain("POST /api/v1/auth/login", "Content-Length: 1000\r\n");
  const Instant began = events_.now();
  std::vector<Idler> idlers;
  idlers.push_back({"who says nothing", kHeadTime, 0, "", talk("")});
  idlers.push_back({"who never ends a request's headers", kHeadTime, 408, "a", talk("GET /health")});
  idlers.push_back({"who never ends a body", kBodyTime, 408, " ", talk(upload + "{")});
  idlers.push_back({"who asks no more", kIdleTime, 0, "", talk(plain("GET /health"))});
  const std::unique_ptr<Talk> busy = talk(plain("GET /health"));
  const std::unique_ptr<Talk> watch = talk(plain("GET /api/v1/state/exam/watch", bearer()));
  const std::unique_ptr<Talk> slow = talk(plain(std::string("GET ") + kDocument));
  const std::unique_ptr<Talk> stuck = talk(plain(std::string("GET ") + kDocument));
  slow->pause_reading(true);
  stuck->pause_reading(true);
  for (Talk* asking : {idlers.back().talk.get(), busy.get()})
    expect_whole(hear(*asking, "a request"), 200, node, "a request");
  for (int64_t looks = 1; events_.now() - began < kIdleTime + 2s; ++looks) {
    pass(kLookEvery);
    const Duration passed = events_.now() - began;
    const bool is_next_second = looks % (1s / kLookEvery) == 0;
    for (Idler& idler : idlers) {
      if (is_next_second && !idler.is_gone) idler.talk->say(idler.more);
      look_at(idler, node, passed);
    }
    if (passed > kUnreadTime - 2s) slow->pause_reading(false);
    if (passed > kUnreadTime + 2s) stuck->pause_reading(false);
    if (looks % (25s / kLookEvery) != 0) continue;
    busy->say(plain("GET /health"));
    expect_whole(hear(*busy, "a request now and then"), 200, node, "a request now and then");
  }
  if (busy->has_ended() || watch->has_ended()) fail("whoever uses a connection loses it");
  const HttpAnswer read = hear(*slow, "a document that is read late");
  if (read.body.size() != size) fail("whoever reads late gets less");
  if (!stuck->has_ended() || stuck->heard().size() >= size) fail("an answer waits too long for its reader");
}

// The last answer on a connection says so.
void ConnectionTrials::expect_last(Talk& talk, int status, const Host& node, const std::string& who) {
  const HttpAnswer answer = hear(talk, who);
  // The node may have led, and no other node has taken over yet.
  if (answer.status == 503) throw GiveUp{};
  expect_whole(answer, status, node, who);
  if (answer.headers.find("\r\nConnection: close\r\n") == std::string::npos)
    fail(who + " is not told to go to another node: " + answer.headers);
  expect_end(talk, who);
}

// The node closes its listener some time after it was told to stop. Just before that, a client connects and
// says nothing yet, or begins to send a value, or begins its TLS handshake.
void ConnectionTrials::who_came_in_time_is_served() {
  enum Came : uint32_t { kSilent, kSending, kShakingHands };
  const uint32_t came = tape_.choose(3);
  Host& node = host(any());
  const std::string question = plain("GET /api/v1/auth/me", bearer());
  const std::string value(2 + tape_.choose(3'000), 'v');
  const std::string upload = plain("PUT /api/v1/state/exam/upload",
                                   bearer() + "Content-Length: " + std::to_string(value.size()) + "\r\n");
  const Duration way = 2 * profile_.latency_max + 1ms;
  const Instant closes = events_.now() + tape_.between(300ms, 1s);
  node.drain(closes - events_.now(), [] {});
  while (closes - events_.now() > 20 * way + 200ms) {
    Talk early(client(1), node.id(), question);
    expect_last(early, 200, node, "who comes before the listener closes");
    pass(tape_.between(20ms, 200ms));
  }
  if (closes - events_.now() < way) throw GiveUp{};  // it led, and it took long until somebody took over
  pass(closes - way - events_.now());
  std::unique_ptr<Talk> talk;
  if (came == kShakingHands) {
    node.begin_handshake(kExaminerHost + 2);
  } else {
    const std::string begun = came == kSilent ? "" : upload + value.substr(0, value.size() / 2);
    talk = std::make_unique<Talk>(client(2), node.id(), begun);
  }
  pass(way + tape_.between(0ms, 600ms));
  Talk tardy(client(3), node.id(), question);
  if (came == kShakingHands) {
    talk = std::make_unique<Talk>(client(2), node.id(), question);
  } else {
    talk->say(came == kSilent ? question : value.substr(value.size() / 2));
  }
  static constexpr const char* kWho[] = {"who connected just before the listener closed",
                                         "who was sending a value when the listener closed",
                                         "whose handshake was under way when the listener closed"};
  expect_last(*talk, came == kSending ? 201 : 200, node, kWho[came]);
  if (!within(1s, [&] { return tardy.has_ended(); }) || tardy.is_open())
    fail("a node that stops takes a client after its listener has closed");
  if (!within(4 * profile_.election_timeout + 3s, [&] { return !node.is_up(); }))
    fail("a node that has served everybody does not stop");
  if (came != kSending) return;
  const HttpAnswer read =
      insist(get(others(node.id()).front(), "/api/v1/state/exam/upload"), 200, "what was sent at the end");
  if (read.body != value) fail("what was sent at the end is not whole");
}

// Also a client that has had its connection for long.
void ConnectionTrials::an_upload_is_awaited() {
  Host& node = host(any());
  const std::string upload = plain("PUT /api/v1/state/exam/upload", bearer() + "Content-Length: 2\r\n");
  Talk uploading(client(1), node.id(), upload + "a");
  pass(2s);
  node.drain(Duration{0}, [] {});
  pass(tape_.between(10ms, 3s));
  uploading.say("b");
  expect_last(uploading, 201, node, "who was sending a value when the node was told to stop");
}

}  // namespace patronus::sim
