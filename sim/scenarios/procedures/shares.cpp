// Trials about clients that take more than their share. The client that uses most of a node's connections or
// memory loses some of it, and all others are served normally.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "io/base/shares.h"
#include "io/limits.h"
#include "sim/scenarios/procedures/talks.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kLargeAnswer = "/api/v1/openapi.json";
// A small write takes as much room as one of this size.
constexpr size_t kLeastShare = limits::kPendingWriteBytesMax / limits::kWritesInFlightMax;
constexpr size_t kHeadsMost = 64 * limits::kKiB;  // of all other requests and answers that a node holds

class ShareTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  // A client's connection.
  struct Place {
    uint32_t client;
    uint64_t used;  // when last; larger is later
    std::unique_ptr<Talk> talk;
  };

  void who_has_most_connections_loses_one();
  void who_waits_for_an_answer_keeps_the_connection();
  void who_reads_nothing_loses_his_answers();
  void who_never_ends_a_request_loses_it();
  void a_slow_reader_costs_nobody_else();
  void a_slow_watch_lacks_nothing();
  void nobody_takes_all_room_for_writes();

  Host& restart_with(const ClientLimits& limits) { return restart_with(host(any()), limits); }
  Host& restart_with(Host& node, const ClientLimits& limits);
  void use(Place& place, const Host& node);
  void judge_loss(const std::vector<Place>& places, size_t limit);
  void expect_shortage(const Host& node);
  void shares_add_up();
  size_t write_at_once(const Host& node, const std::string& other, size_t count, size_t bytes, bool hangs_up);
};

// Their addresses, and how much each connection counts. Client 0 comes through a load balancer, and the last
// two have one address for all limits.
constexpr std::pair<const char*, size_t> kOrigins[] = {{"127.0.0.1", 1},
                                                       {"198.51.100.7", limits::kProxyWeight},
                                                       {"203.0.113.9", limits::kProxyWeight},
                                                       {"2001:db8:1:2::3", limits::kProxyWeight},
                                                       {"2001:db8:1:2:9::4", limits::kProxyWeight}};
uint32_t holder_of(uint32_t client) { return std::min(client, 3U); }

}  // namespace

std::vector<Trials::Trial> ShareTrials::all() {
  const auto apart = [this](uint32_t nodes, void (ShareTrials::*trial)()) {
    return [this, nodes, trial] { try_apart(calm_profile(nodes), Special{}, trial); };
  };
  const bool has_long_watches = profile_.ceilings[static_cast<size_t>(Ceiling::kChangeLogBytes)] == 0 &&
                                profile_.segment_bytes >= 256 * limits::kKiB;
  return {
      {"who has most connections loses one", true,
       apart(1, &ShareTrials::who_has_most_connections_loses_one)},
      {"who waits for an answer keeps the connection", true,
       apart(1, &ShareTrials::who_waits_for_an_answer_keeps_the_connection)},
      {"who reads nothing loses his answers", true,
       apart(1, &ShareTrials::who_reads_nothing_loses_his_answers)},
      {"who never ends a request loses it", true, apart(1, &ShareTrials::who_never_ends_a_request_loses_it)},
      {"a slow reader costs nobody else", true, apart(1, &ShareTrials::a_slow_reader_costs_nobody_else)},
      {"a slow watch lacks nothing", has_long_watches, apart(1, &ShareTrials::a_slow_watch_lacks_nothing)},
      {"nobody takes all room for writes", true, apart(3, &ShareTrials::nobody_takes_all_room_for_writes)},
  };
}

std::unique_ptr<Trials> share_trials(Examination& shared) { return std::make_unique<ShareTrials>(shared); }

Host& ShareTrials::restart_with(Host& node, const ClientLimits& limits) {
  node.limit_clients(limits);
  restart(node);
  for (uint32_t i = 0; i < std::size(kOrigins); ++i) set_address(i, kOrigins[i].first);
  return node;
}

void ShareTrials::use(Place& place, const Host& node) {
  place.talk->say(plain("GET /health/live"));
  expect_whole(hear(*place.talk, "a request"), 200, node, "a request");
  place.used = ++users_;
}

// At most one connection was closed to make room for the latest: the one that was idle for longest, of the
// client that had most.
void ShareTrials::judge_loss(const std::vector<Place>& places, size_t limit) {
  std::map<uint32_t, size_t> load;
  for (size_t i = 0; i + 1 < places.size(); ++i)
    load[holder_of(places[i].client)] += kOrigins[places[i].client].second;
  const Place* lost = nullptr;
  for (const Place& place : places) {
    if (!place.talk->has_ended()) continue;
    if (lost != nullptr) fail("two clients are disconnected to admit one");
    lost = &place;
  }
  const std::string count =
      std::to_string(places.size()) + " connections, of which there may be " + std::to_string(limit) + ",";
  if ((lost != nullptr) != (places.size() > limit))
    fail("of " + count + (lost != nullptr ? " one is closed" : " none is closed"));
  if (lost == nullptr) return;
  if (lost == &places.back()) fail("who comes when all connections are in use is turned away");
  const uint32_t holder = holder_of(lost->client);
  for (const auto& [other, its] : load) {
    if (its > load[holder]) fail("of " + count + " somebody loses one who has less than another one");
  }
  for (const Place& place : places) {
    if (holder_of(place.client) == holder && place.used < lost->used)
      fail("of " + count + " one is closed that was used later than another one of the same client");
  }
}

void ShareTrials::who_has_most_connections_loses_one() {
  const size_t limit = 8 + tape_.choose(20);
  const Host& node = restart_with({.connections = limit});
  std::vector<Place> places;
  for (size_t step = 0; step < 4 * limit; ++step) {
    if (!places.empty() && tape_.chance(300)) {
      use(places[tape_.choose(static_cast<uint32_t>(places.size()))], node);
      continue;
    }
    const uint32_t from = tape_.chance(300) ? 1 : tape_.choose(std::size(kOrigins));
    places.push_back({from, 0, std::make_unique<Talk>(client(from), node.id(), "")});
    use(places.back(), node);
    pass_on_the_way();
    judge_loss(places, limit);
    std::erase_if(places, [](const Place& place) { return place.talk->has_ended(); });
  }
}

// The node tells load balancers and people that it is short of something, for a while.
void ShareTrials::expect_shortage(const Host& node) {
  const Question question{node.id(), "GET", "/health/ready?verbose", "", "", ""};
  const HttpAnswer now = ask(question);
  expect(now, 200, "whether a node is ready that is short of something");
  if (now.body.find(R"("name":"clients","ok":false)") == std::string::npos)
    fail("a node does not say that it has disconnected clients: " + now.body);
  pass(limits::kShortageShown + 500ms);
  const HttpAnswer later = ask(question);
  if (later.body.find(R"("name":"clients","ok":true)") == std::string::npos)
    fail("a node still says that it is short of something: " + later.body);
}

// One client has all connections, and the one that was idle for longest waits for a response.
void ShareTrials::who_waits_for_an_answer_keeps_the_connection() {
  const size_t limit = 4 + tape_.choose(8);
  const Host& node = restart_with({.connections = limit});
  const uint64_t far = node.node().store().applied().value + 1'000'000;
  const std::string question =
      plain("GET /api/v1/state/exam/none?min_revision=" + std::to_string(far), bearer());
  Talk waiting(client(1), node.id(), question);
  pass_on_the_way();
  pass_on_the_way();
  std::vector<Place> places;
  for (size_t i = 1; i <= limit; ++i) {
    places.push_back({1, 0, std::make_unique<Talk>(client(1), node.id(), "")});
    use(places.back(), node);
  }
  pass_on_the_way();
  for (const Place& place : places) {
    if (place.talk->has_ended() != (&place == &places.front()))
      fail("a client loses another connection than the one that it needs least");
  }
  expect_whole(hear(waiting, "a request that has to wait"), 503, node, "a request that has to wait");
  places.clear();
  pass_on_the_way();
  expect_shortage(node);
}

void ShareTrials::who_reads_nothing_loses_his_answers() {
  const size_t size = ask({host(any()).id(), "GET", kLargeAnswer, "", "", ""}).body.size();
  const Host& node = restart_with({.unwritten_bytes = 8 * size});
  std::vector<Place> places;
  // Client 1 wants one answer, client 2 wants two, and client 3 wants far more than fit.
  for (uint64_t i = 0; i < 15; ++i) {
    const uint32_t from = i == 0 ? 1 : i < 3 ? 2 : 3;
    places.push_back(
        {from, i,
         std::make_unique<Talk>(client(from), node.id(), plain(std::string("GET ") + kLargeAnswer))});
    places.back().talk->pause_reading(true);
    if (tape_.chance(500)) pass_on_the_way();
  }
  // It disconnects some at a time, and looks again soon.
  pass(3s);
  if (const size_t held = node.kept().http_bytes; held > 8 * size)
    fail("a node holds " + std::to_string(held) + " bytes of answers, of which there may be " +
         std::to_string(8 * size));
  for (const Place& place : places) place.talk->pause_reading(false);
  pass_on_the_way();
  size_t left = 0;
  for (Place& place : places) {
    if (place.talk->has_ended() && place.client == 3) continue;
    const HttpAnswer answer = hear(*place.talk, "a large answer");
    if (answer.body.size() != size) fail("an answer is not whole");
    left += place.client == 3 ? 1 : 0;
  }
  if (left < 3 || left > 5) fail("of twelve large answers " + std::to_string(left) + " are left");
}

// Directly or through a load balancer, which names the client.
void ShareTrials::who_never_ends_a_request_loses_it() {
  constexpr size_t kSaid = 10'000;
  const Host& node = restart_with({.input_bytes = 10 * kSaid});
  const bool is_balanced = tape_.chance(500);
  const std::string body =
      R"({"email":")" + std::string(kSimEmail) + R"(","password":")" + std::string(kSimPassword) + R"("})";
  std::vector<Place> places;
  for (uint64_t i = 0; i < 25; ++i) {
    const uint32_t from = i == 5 ? 1 : 2;
    const std::string origin =
        is_balanced ? "X-Forwarded-For: " + std::string(kOrigins[from].first) + "\r\n" : std::string();
    const std::string text =
        plain("POST /api/v1/auth/login", origin + "Content-Type: application/json\r\nContent-Length: " +
                                             std::to_string(kSaid + body.size()) + "\r\n") +
        std::string(kSaid, ' ');
    places.push_back({from, i, std::make_unique<Talk>(client(is_balanced ? 0 : from), node.id(), text)});
    pass_on_the_way();
    pass_on_the_way();
  }
  if (const size_t held = node.kept().http_bytes; held > 10 * kSaid)
    fail("a node holds " + std::to_string(held) + " bytes of unfinished requests");
  size_t left = 0;
  for (const Place& place : places) {
    if (place.client == 2 && place.talk->has_ended()) continue;
    place.talk->say(body);
    expect_whole(hear(*place.talk, "a login that was long under way"), 200, node, "a login");
    ++left;
  }
  if (left < 6 || left > 10) fail("of 25 unfinished requests " + std::to_string(left) + " are left");
}

// Many requests at once, whose answers are read slowly. The node makes one answer at a time.
void ShareTrials::a_slow_reader_costs_nobody_else() {
  const Host& node = host(any());
  const HttpAnswer whole = ask({node.id(), "GET", kLargeAnswer, "", "", ""});
  const uint32_t count = 2 + tape_.choose(20);
  std::string text;
  for (uint32_t i = 0; i < count; ++i) text += plain(std::string("GET ") + kLargeAnswer);
  Talk slow(client(1), node.id(), text);
  slow.pause_reading(true);
  for (uint32_t i = 0; i < 30; ++i) {
    pass(tape_.between(0ms, 100ms));
    if (const size_t held = node.kept().http_bytes; held > whole.body.size() + kHeadsMost)
      fail("a node holds " + std::to_string(held) + " bytes for a client that reads slowly");
    const Instant since = events_.now();
    expect(ask({node.id(), "GET", "/health/live", "", "", ""}), 200, "a request beside a slow reader");
    if (events_.now() - since > 4 * profile_.latency_max + 1ms) fail("a slow reader makes others wait");
    slow.pause_reading(i % 2 == 0);
  }
  slow.pause_reading(false);
  for (uint32_t i = 0; i < count; ++i) {
    const HttpAnswer answer = hear(slow, "a request of a slow reader");
    expect_whole(answer, 200, node, "a request of a slow reader");
    if (answer.body != whole.body) fail("a slow reader gets another answer");
  }
}

// More is written than the node keeps for one client.
void ShareTrials::a_slow_watch_lacks_nothing() {
  constexpr int kWrites = 60;
  const Host& node = host(any());
  Talk watch(client(1), node.id(), plain("GET /api/v1/state/exam/watch", bearer()));
  const auto hears = [&](const std::string& text) {
    return [&watch, text] { return watch.heard().find(text) != std::string::npos; };
  };
  if (!within(5s, hears("event: progress"))) fail("a watch does not begin");
  watch.pause_reading(true);
  const auto change = [](int number) { return "#" + std::to_string(number) + "#"; };
  for (int i = 0; i < kWrites; ++i)
    expect_written(ask(put(any(), "watched", change(i) + std::string(4'000, 'w'))), "a write");
  if (const size_t held = node.kept().http_bytes; held > 2 * limits::kStreamUnwrittenMax + kHeadsMost)
    fail("a node holds " + std::to_string(held) + " bytes for a watch that is not read");
  watch.pause_reading(false);
  if (!within(10s, hears(change(kWrites - 1))))
    fail("a watch that was not read for a while does not hear the latest change");
  size_t at = 0;
  for (int i = 0; i < kWrites; ++i) {
    const size_t next = watch.heard().find('#', at);
    if (next == std::string::npos || watch.heard().compare(next, change(i).size(), change(i)) != 0)
      fail("a watch that was not read for a while lacks change " + std::to_string(i));
    at = next + change(i).size();
  }
}

// Large batches that do little. They arrive but for their last byte, which then comes for all at once.
// Meanwhile another user writes a little. Returns how many of the batches are done.
size_t ShareTrials::write_at_once(const Host& node, const std::string& other, size_t count, size_t bytes,
                                  bool hangs_up) {
  const std::string steps = R"({"then":[{"op":"get","key":"none"}])";
  const std::string body = steps + std::string(bytes - steps.size() - 1, ' ') + "}";
  const std::string head = plain(
      "POST /api/v1/state/exam/batch",
      bearer() + "Content-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n");
  std::vector<std::unique_ptr<Talk>> talks;
  for (size_t i = 0; i < count; ++i)
    talks.push_back(std::make_unique<Talk>(client(1), node.id(), head + body.substr(0, body.size() - 1)));
  pass_on_the_way();
  pass_on_the_way();
  for (const auto& talk : talks) talk->say("}");
  pass(profile_.latency_max + 1ms);
  if (hangs_up) talks.clear();
  expect_written(ask({node.id(), "PUT", "/api/v1/state/exam/other", other, "x", ""}), "another user's write");
  size_t taken = 0;
  for (const auto& talk : talks) {
    const HttpAnswer answer = hear(*talk, "a large batch");
    expect_whole(answer, answer.status == 429 ? 429 : 200, node, "a large batch");
    taken += answer.status == 200 ? 1 : 0;
  }
  return taken;
}

// Each user who writes may take as much as is then left for the others. The size is often exactly that, or a
// byte more.
void ShareTrials::shares_add_up() {
  const size_t room = 200'000 + tape_.choose(2'000'000);
  WriteShares shares(room);
  std::array<size_t, 3> own{};
  std::vector<std::pair<uint32_t, size_t>> under_way;
  size_t all = 0;
  for (int step = 0; step < 400; ++step) {
    if (!under_way.empty() && tape_.chance(400)) {
      const auto done = under_way.begin() + tape_.choose(static_cast<uint32_t>(under_way.size()));
      const auto [user, bytes] = *done;
      shares.give_back("user" + std::to_string(user), bytes);
      own.at(user) -= bytes;
      all -= bytes;
      under_way.erase(done);
      continue;
    }
    const uint32_t user = tape_.choose(3);
    const size_t left = room - all;
    const bool is_close = left > own.at(user) && tape_.chance(300);
    const size_t bytes = is_close ? left - own.at(user) + tape_.choose(2) : tape_.choose(100'000);
    const size_t cost = std::max(bytes, kLeastShare);
    const size_t taken = shares.take("user" + std::to_string(user), bytes);
    if (taken != (own.at(user) + cost <= left ? cost : 0))
      fail("who has " + std::to_string(own.at(user)) + " bytes under way gets room for " +
           std::to_string(taken) + " of " + std::to_string(bytes) + ", when " + std::to_string(left) +
           " are left");
    if (taken == 0) continue;
    own.at(user) += taken;
    all += taken;
    under_way.emplace_back(user, taken);
  }
}

// One user can take as much room as is then left for others, and again when it is free.
void ShareTrials::nobody_takes_all_room_for_writes() {
  shares_add_up();
  const size_t bytes = kLeastShare + 1'000 + tape_.choose(10'000);
  const size_t room = (3 + tape_.choose(12)) * bytes + tape_.choose(static_cast<uint32_t>(bytes));
  const Host& node = restart_with(host(others(leader()->id()).front()), {.write_bytes = room});
  const Host& first = *leader();
  if (first.id() == node.id()) throw GiveUp{};  // there was an election
  const Session other = log_in(node.id(), make_user(node.id(), "operator"));
  size_t most = 0;
  for (size_t own = 0; 2 * own + bytes <= room; ++most) own += bytes;
  // So all of them are under way before the first one is done.
  network_.slow_down(node.id(), first.id(), profile_.election_timeout / 6);
  const bool hangs_up = tape_.chance(300);
  const size_t wanted = most + 1 + tape_.choose(3);
  const size_t done = write_at_once(node, other.token, wanted, bytes, hangs_up);
  if (!hangs_up && done != most)
    fail("of " + std::to_string(wanted) + " large writes of a user " + std::to_string(done) +
         " are done at once, where there is room for " + std::to_string(most));
  pass(profile_.election_timeout + 500ms);
  if (const size_t again = write_at_once(node, other.token, most, bytes, false); again != most)
    fail("after large writes there is room for only " + std::to_string(again) + " of " +
         std::to_string(most));
}

}  // namespace patronus::sim
