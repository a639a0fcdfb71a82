#include "sim/workload/workers.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sim/workload/wire.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kRaiseScript =
    "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('SET', KEYS[1], n) return n";

bool is_redis_error(const model::Json& reply) {
  return reply.is<std::string>() && reply.to_str().starts_with('-');
}

// Much more work than their words suggest, and than a turn has in a world with low limits.
std::vector<model::Words> greedy_commands() {
  constexpr int kMembers = 24;
  std::vector<model::Words> commands{{"MULTI"}, {"SADD", "heap"}};
  for (int i = 0; i < kMembers; ++i) commands.back().push_back(std::to_string(i));
  commands.insert(commands.end(), kMembers / 2, {"SUNIONSTORE", "heap", "heap"});
  commands.insert(commands.end(), {{"DEL", "heap"}, {"EXEC"}});
  return commands;
}

}  // namespace

Worker::Worker(uint32_t index, const Profile& profile, Events& events, Tape& tape, Network& network,
               Trace& trace, const Generator& generator, WorkerChecker& checker)
    : index_(index + 1),
      events_(events),
      tape_(tape.track("worker-" + std::to_string(index_))),
      trace_(trace),
      generator_(generator),
      checker_(checker),
      any_node_(tape_, profile.nodes + profile.extras),
      exchange_(kWorkerHost + index, events, network) {}

void Worker::rest() {
  if (!is_finishing_) events_.after(tape_.pause(1ms, 40ms), [this] { act(); });
}

void Worker::act() {
  const model::Credential* token = generator_.token_for(kWorkerSpace);
  if (token == nullptr || is_finishing_) return rest();
  token_ = *token;
  const auto ignore = [](const auto&) {};
  if (index_ == kWorkers && tape_.chance(150)) return ask(greedy_commands(), ignore);
  if (tape_.chance(250))
    return index_ == 1 || tape_.chance(200) ? ask({{"XADD", kWorkerStream, "*", "job", new_text()}}, ignore)
                                            : consume();
  const uint32_t lot = tape_.choose(20);
  // The first one never waits, so that the others get something.
  if (lot < 6) return index_ == 1 ? ask({{"RPUSH", kWorkerQueue, new_text()}}, ignore) : pop();
  if (lot < 8) return ask({{"RPUSH", kWorkerQueue, new_text()}}, ignore);
  if (lot < 9) return count_by({"INCR", kWorkerCounter});
  if (lot < 13) return count_by({"EVAL", kRaiseScript, "1", kWorkerCounter});
  if (lot < 16) return count_watched();
  if (lot < 19 || index_ == 1) return ask({{"PUBLISH", kWorkerChannel, new_text()}}, ignore);
  listen({{"SUBSCRIBE", kWorkerChannel}}, "");
}

void Worker::ask(const Commands& commands, Then then) {
  if (exchange_.idle()) {
    // Without the database, the commands would go to the model's keys.
    return connect([this, commands, then](const std::optional<model::Json>& reply) {
      if (reply == model::Json("+OK")) ask(commands, then);
    });
  }
  replies_left_ = std::max<size_t>(commands.size(), 1);
  then_ = std::move(then);
  if (commands.empty()) return;
  if (trace_.keeps()) trace_.line(events_.now(), name(), describe(model::Request{"sends", {}, {}, commands}));
  exchange_.say(encode_redis(commands));
}

void Worker::connect(Then then) {
  const Commands commands{{"AUTH", token_.name, token_.secret}, {"SELECT", "2"}};
  const HostId node = any_node_();
  if (trace_.keeps()) trace_.line(events_.now(), name(), "connects to n" + std::to_string(node + 1));
  input_.clear();
  replies_left_ = commands.size();
  then_ = std::move(then);
  // Some leave while their command is under way.
  const Duration timeout = tape_.chance(200) ? tape_.pause(5ms, 100ms) : tape_.pause(300ms, 1500ms);
  const auto on_end = [this](const std::optional<HttpAnswer>&) {
    if (then_) std::exchange(then_, nullptr)(std::nullopt);
    rest();
  };
  exchange_.follow(
      node, encode_redis(commands), timeout, [this](const std::string& bytes) { take(bytes); }, on_end,
      ListenPort::kRedis);
}

void Worker::take(const std::string& bytes) {
  input_ += bytes;
  while (then_) {
    std::string_view unread = input_;
    const std::optional<model::Json> reply = take_redis_reply(unread);
    if (!reply) return;
    input_.erase(0, input_.size() - unread.size());
    if (--replies_left_ > 0 && !is_redis_error(*reply)) continue;
    const std::string text = model::shown(*reply);
    trace_.fold(static_cast<uint64_t>(events_.now().ns), index_, text.size());
    if (trace_.keeps()) trace_.line(events_.now(), name(), "gets " + text);
    std::exchange(then_, nullptr)(text.starts_with("'-UNCERTAIN") ? std::nullopt : reply);
  }
  exchange_.stop();
}

// Some leave just when an element may be popped for them.
void Worker::leave_early() {
  if (!tape_.chance(150)) return;
  events_.after(tape_.pause(1ms, 30ms), [this] {
    if (!exchange_.idle()) exchange_.stop();
  });
}

void Worker::consume() {
  leave_early();
  const std::string consumer = "w" + std::to_string(index_);
  // For ever, as a poll, or with a place in the queue for some time.
  constexpr std::array kTimeouts{"0", "0", "20", "150"};
  const model::Words read{"XREADGROUP", "GROUP",
                          kWorkerGroup, consumer,
                          "COUNT",      tape_.chance(700) ? "1" : "3",
                          "BLOCK",      kTimeouts.at(tape_.choose(kTimeouts.size())),
                          "STREAMS",    kWorkerStream,
                          ">"};
  ask({read}, [this, consumer](const std::optional<model::Json>& reply) {
    const auto ignore = [](const auto&) {};
    if (!reply) return;
    if (reply->to_str().starts_with("-NOGROUP"))
      return ask({{"XGROUP", "CREATE", kWorkerStream, kWorkerGroup, "0", "MKSTREAM"}}, ignore);
    Commands acks;
    for (const std::string& id : delivered_ids(*reply)) {
      checker_.consumers().received(consumer, id);
      if (tape_.chance(800)) acks.push_back({"XACK", kWorkerStream, kWorkerGroup, id});
    }
    if (!acks.empty()) ask(acks, ignore);
  });
}

void Worker::pop() {
  leave_early();
  ask({{"BLPOP", kWorkerQueue, tape_.chance(500) ? "0.1" : "0"}}, [this](const auto& reply) {
    if (!reply) return checker_.missed_pop();
    if (reply->template is<model::List>()) checker_.popped(reply->get(1).to_str().substr(1));
  });
}

void Worker::count_by(model::Words command) {
  ask({std::move(command)}, [this](const std::optional<model::Json>& reply) {
    if (!reply) return checker_.missed_count();
    if (reply->is<int64_t>()) checker_.counted(reply->get<int64_t>());
  });
}

void Worker::count_watched() {
  ask({{"WATCH", kWorkerCounter}, {"GET", kWorkerCounter}}, [this](const std::optional<model::Json>& old) {
    if (!old || is_redis_error(*old)) return;
    const int64_t next = model::whole_number(old->to_str().substr(1)).value_or(0) + 1;
    ask({{"MULTI"}, {"SET", kWorkerCounter, std::to_string(next)}, {"EXEC"}},
        [this, next](const auto& reply) {
          if (!reply) return checker_.missed_count();
          if (*reply == model::Json(model::List{model::Json("+OK")})) checker_.counted(next);
        });
  });
}

void Worker::listen(const Commands& commands, const std::string& before) {
  ask(commands, [this, before](const std::optional<model::Json>& reply) {
    if (!reply || !reply->is<model::List>()) return;
    if (reply->get(0) != model::Json("$message")) return listen({}, before);
    const std::string message = reply->get(2).to_str().substr(1);
    checker_.heard(before, message);
    ++messages_;
    listen({}, message);
  });
}

}  // namespace patronus::sim
