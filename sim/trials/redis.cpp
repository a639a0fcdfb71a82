// Trials about clients of the Redis protocol: they see one history of each key, whichever nodes they use, and
// no increment is lost or done twice.
#include <algorithm>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/number_text.h"
#include "core/base/protocol.h"
#include "sim/trials/talks.h"
#include "sim/workload/history.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr uint32_t kClients = 4;
constexpr uint64_t kStepsMax = 200'000;
const std::string kNull = "$-1";

class RedisTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  struct Client {
    uint32_t number = 0;
    std::unique_ptr<Talk> talk;
    std::deque<size_t> asked;  // positions in the history of what isn't answered yet
  };

  void keys_have_one_history();
  void increments_are_exact();

  void begin_token();
  std::unique_ptr<Talk> connect(uint32_t number, HostId node) {
    return std::make_unique<Talk>(client(number), node, "AUTH bot " + token_ + "\r\n", ListenPort::kRedis);
  }
  // Removes the next reply, without its length and line ends; nullopt if it hasn't arrived.
  static std::optional<std::string> take_reply(std::string& heard);

  void ask_something(Client& one);
  void hear_replies(Client& one);
  void judge(Op& op, const std::string& reply) const;
  void reconnect_if_ended(Client& one);
  void restart(HostId node);

  std::string token_;
  std::vector<Op> history_;
  uint64_t next_value_ = 0;
};

}  // namespace

std::vector<Trials::Trial> RedisTrials::all() {
  const auto apart = [this](void (RedisTrials::*trial)()) {
    return [this, trial] { try_apart(calm_profile(3), Special{}, trial); };
  };
  return {
      {"Redis keys have one history", true, 250, apart(&RedisTrials::keys_have_one_history)},
      {"Redis increments are exact", true, 150, apart(&RedisTrials::increments_are_exact)},
  };
}

std::unique_ptr<Trials> redis_trials(Examination& shared) { return std::make_unique<RedisTrials>(shared); }

void RedisTrials::begin_token() {
  const bool all_know = within(10s, [&] {
    return std::all_of(nodes_.begin(), nodes_.end(), [](const Host* one) { return one->is_up(); });
  });
  if (!all_know) throw GiveUp{};
  const HttpAnswer made =
      ask({any(), "POST", "/api/v1/tokens", admin_.token, R"({"name":"bot","role":"operator"})", ""});
  expect(made, 201, "making a token");
  token_ = text_between(made.body, "\"token\":\"", "\"");
  history_.clear();
  next_value_ = 0;
}

std::optional<std::string> RedisTrials::take_reply(std::string& heard) {
  const size_t end = heard.find("\r\n");
  if (end == std::string::npos) return std::nullopt;
  std::string reply = heard.substr(0, end);
  size_t size = end + 2;
  if (reply.starts_with('$') && reply != kNull) {
    const auto length = static_cast<size_t>(exact_number(std::string_view(reply).substr(1)).value_or(0));
    if (heard.size() < size + length + 2) return std::nullopt;
    reply = heard.substr(size, length);
    size += length + 2;
  }
  heard.erase(0, size);
  return reply;
}

void RedisTrials::ask_something(Client& one) {
  Op op;
  op.client = one.number;
  op.key = tape_.choose(2);
  op.invoked = events_.now();
  const std::string key = "k" + std::to_string(op.key);
  const uint32_t kind = tape_.choose(8);
  std::string command = "GET " + key;
  if (kind >= 4) {
    op.kind = kind < 6 ? OpKind::kPut : kind == 6 ? OpKind::kSwap : OpKind::kDelete;
    op.value = op.kind == OpKind::kDelete ? 0 : ++next_value_;
    op.revision = op.value;  // the protocol has no revisions, so values stand for them
    command = op.kind == OpKind::kDelete ? "DEL " + key : "SET " + key + " " + std::to_string(op.value);
  }
  if (op.kind == OpKind::kSwap) {
    op.guard = Guard::kValue;  // which is that there is none
    command += " NX";
  }
  one.asked.push_back(history_.size());
  history_.push_back(op);
  one.talk->say(command + "\r\n");
}

void RedisTrials::judge(Op& op, const std::string& reply) const {
  op.returned = events_.now();
  if (reply.starts_with("-UNCERTAIN")) {
    op.end = OpEnd::kUnknown;
    op.returned = Instant::never();
  } else if (reply.starts_with("-CLUSTERDOWN") || reply.starts_with("-TRYAGAIN")) {
    op.end = OpEnd::kRefused;
  } else if (reply.starts_with('-')) {
    fail("a Redis command is answered " + reply);
  } else if (op.kind == OpKind::kRead) {
    op.value = reply == kNull ? 0 : static_cast<uint64_t>(exact_number(reply).value_or(0));
    op.revision = op.value;
    op.end = OpEnd::kOk;
  } else {
    op.end = reply == kNull || reply == ":0" ? OpEnd::kFailed : OpEnd::kOk;
  }
}

void RedisTrials::hear_replies(Client& one) {
  while (std::optional<std::string> reply = take_reply(one.talk->heard())) {
    if (*reply == "+OK" && one.asked.empty()) continue;  // to AUTH
    if (one.asked.empty()) fail("a Redis client hears " + *reply + ", and has asked nothing");
    judge(history_[one.asked.front()], *reply);
    one.asked.pop_front();
  }
}

void RedisTrials::reconnect_if_ended(Client& one) {
  if (!one.talk->has_ended()) return;
  for (const size_t at : one.asked) history_[at].end = OpEnd::kUnknown;
  one.asked.clear();
  one.talk = connect(one.number, any());
  if (!within(2s, [&] { return one.talk->has_ended() || take_reply(one.talk->heard()) == "+OK"; }))
    throw GiveUp{};
}

void RedisTrials::restart(HostId node) {
  host(node).crash(false);
  host(node).start();
}

// Clients use all nodes at once, of which one lags. Some send several commands before they hear anything, and
// a node is killed meanwhile.
void RedisTrials::keys_have_one_history() {
  begin_token();
  const HostId first = leader()->id();
  std::vector<Client> clients;
  for (uint32_t i = 0; i < kClients; ++i) {
    clients.push_back({i + 1, connect(i + 1, nodes_[i % nodes_.size()]->id()), {}});
    if (!within(5s, [&] { return take_reply(clients.back().talk->heard()) == "+OK"; }))
      fail("a Redis client can't authenticate: " + clients.back().talk->heard());
  }
  network_.slow_down(first, others(first)[tape_.choose(2)], profile_.election_timeout / 6);
  const bool kills = tape_.chance(500);
  constexpr int kRounds = 120;
  for (int round = 0; round < kRounds; ++round) {
    if (kills && round == kRounds / 2) restart(any());
    Client& one = clients[tape_.choose(kClients)];
    reconnect_if_ended(one);
    if (one.asked.size() < 3) ask_something(one);
    pass(tape_.between(0ms, 4ms));
    for (Client& each : clients) hear_replies(each);
  }
  network_.speed_up_all();
  for (Client& one : clients) {
    const auto is_done = [&] {
      hear_replies(one);
      return one.asked.empty() || one.talk->has_ended();
    };
    if (!within(20s, is_done)) fail("a Redis command is not answered");
    for (const size_t at : one.asked) history_[at].end = OpEnd::kUnknown;
  }
  for (uint32_t key = 0; key < 2; ++key) {
    std::vector<Op> own;
    std::copy_if(history_.begin(), history_.end(), std::back_inserter(own),
                 [&](const Op& op) { return op.key == key; });
    if (check_key(own, kStepsMax) == Linearizable::kNo)
      fail("what Redis clients were told of k" + std::to_string(key) + " has no order" +
           first_contradiction(own, kStepsMax));
  }
}

// Each answer to INCR is another number, and the last one counts them all.
void RedisTrials::increments_are_exact() {
  begin_token();
  std::vector<std::unique_ptr<Talk>> talks;
  for (uint32_t i = 1; i <= kClients; ++i) talks.push_back(connect(i, any()));
  const uint32_t each = 5 + tape_.choose(40);
  std::string commands;
  for (uint32_t i = 0; i < each; ++i) commands += "INCR counter\r\n";
  for (const std::unique_ptr<Talk>& talk : talks) talk->say(commands);
  std::set<std::string> numbers;
  for (const std::unique_ptr<Talk>& talk : talks) {
    uint32_t heard = 0;
    const auto is_done = [&] {
      while (const std::optional<std::string> reply = take_reply(talk->heard())) {
        ++heard;
        if (*reply == "+OK" && heard == 1) continue;
        if (reply->starts_with("-")) throw GiveUp{};  // there is another election
        if (!numbers.insert(*reply).second) fail("two increments give " + *reply);
      }
      return heard == each + 1;
    };
    if (!within(20s, is_done)) fail("an increment is not answered");
  }
  const HttpAnswer sum = ask(get(any(), "/api/v1/state/redis/counter"));
  expect(sum, 200, "a key that Redis clients have written");
  if (sum.body != std::to_string(each * kClients))
    fail(std::to_string(each * kClients) + " increments make " + sum.body);
}

}  // namespace patronus::sim
