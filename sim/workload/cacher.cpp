#include "sim/workload/cacher.h"

#include <algorithm>
#include <utility>

#include "core/base/number_text.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/redis/call.h"
#include "io/services/redis/limits.h"
#include "sim/checkers/worker_checker.h"
#include "sim/workload/wire.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kCacherTick = 20ms;
constexpr const char* kDumpScript = "return redis.call('DUMP', KEYS[1])";

// The size of the first reply in version 3 of the protocol; nullopt if it is incomplete.
std::optional<size_t> size_of_reply(std::string_view input) {
  size_t at = 0;
  for (int64_t left = 1; left > 0; --left) {
    const size_t end = input.find("\r\n", at);
    if (end == std::string_view::npos) return std::nullopt;
    const char type = input[at];
    const int64_t count = exact_number(input.substr(at + 1, end - at - 1)).value_or(0);
    at = end + 2 + (type == '$' ? static_cast<size_t>(count) + 2 : 0);
    left += type == '%' ? 2 * count : type == '*' || type == '>' ? count : 0;
  }
  return at <= input.size() ? std::optional(at) : std::nullopt;
}

}  // namespace

Cacher::Cacher(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
               const Generator& generator, const std::vector<std::unique_ptr<Host>>& hosts, Truth truth)
    : profile_(profile),
      events_(events),
      tape_(tape.track("cacher")),
      trace_(trace),
      generator_(generator),
      hosts_(hosts),
      truth_(std::move(truth)),
      any_node_(tape_, profile.nodes + profile.extras),
      exchange_(kCacherHost, events, network) {}

void Cacher::note(const std::string& what) {
  if (trace_.keeps()) trace_.line(events_.now(), "cacher", what);
}

void Cacher::tick() {
  if (is_finishing_) return session_.reset();
  events_.after(kCacherTick, [this] { tick(); });
  if (exchange_.idle() && tape_.chance(300)) write();
  if (!session_) return begin_session();
  if (!hear(session_->target) || !hear(session_->data) || tape_.chance(3)) {
    note("drops its cache and its connections");
    return session_.reset();
  }
  check();
  if (session_->data.talk && session_->data.replies_left == 0) read();
}

// In the workers' database, which the model doesn't have.
void Cacher::write() {
  const model::Credential* token = generator_.token_for(kWorkerSpace);
  if (token == nullptr) return;
  const std::vector<model::Words> commands{
      {"AUTH", token->name, token->secret}, {"SELECT", "2"}, {"INCR", "cached"}, {"QUIT"}};
  exchange_.follow(
      any_node_(), encode_redis(commands), 100ms, [](const auto&) {}, [](const auto&) {}, ListenPort::kRedis);
}

void Cacher::begin_session() {
  std::vector<std::string> spaces{kWorkerSpace, kWorkerSpace, kWorkerSpace, "redis"};
  for (const auto& [ns, space] : truth_.keys.spaces()) {
    if (!is_system_namespace(ns)) spaces.push_back(ns);
  }
  const std::string& ns = spaces[tape_.choose(static_cast<uint32_t>(spaces.size()))];
  const model::Credential* token = generator_.token_for(ns);
  for (int64_t database = 0; token != nullptr && database < 3 && !session_; ++database) {
    if (redis_database(token->redis_space, database) != ns) continue;
    constexpr const char* kModes[] = {"NOLOOP", "OPTIN", "BCAST"};
    session_ = Session{*token, database, kModes[tape_.choose(3)]};
  }
  if (!session_) return;
  tape_.chance(500) ? open(session_->target, {{"CLIENT", "ID"}}) : open_data("");
}

void Cacher::open(Line& line, const std::vector<model::Words>& commands) {
  line.node = any_node_();
  line.boots = hosts_[line.node]->boots();
  line.replies_left = static_cast<uint32_t>(1 + commands.size());
  note("connects to " + hosts_[line.node]->name() + ": " +
       describe(model::Request{"sends", {}, {}, commands}));
  const model::Words hello{"HELLO", "3", "AUTH", session_->token.name, session_->token.secret};
  line.talk = std::make_unique<Talk>(exchange_, line.node, encode_redis({hello}) + encode_redis(commands),
                                     ListenPort::kRedis);
}

void Cacher::open_data(const std::string& target_id) {
  model::Words tracking{"CLIENT", "TRACKING", "ON", session_->mode};
  if (!target_id.empty()) tracking.insert(tracking.end(), {"REDIRECT", target_id});
  open(session_->data, {tracking, {"SELECT", std::to_string(session_->database)}});
}

bool Cacher::hear(Line& line) {
  if (!line.talk) return true;
  // A load balancer ends the connections to a machine that has died.
  const Host& host = *hosts_[line.node];
  if (line.talk->has_ended() || !host.is_up() || host.boots() != line.boots) return false;
  std::string& input = line.talk->heard();
  while (const std::optional<size_t> size = size_of_reply(input)) {
    const std::string reply = input.substr(0, *size);
    input.erase(0, *size);
    trace_.fold(static_cast<uint64_t>(events_.now().ns), kCacherHost, reply.size());
    if (!(reply.starts_with('>') ? take_push(reply) : take_reply(line, reply))) return false;
  }
  return true;
}

bool Cacher::take_reply(Line& line, std::string_view reply) {
  Session& session = *session_;
  --line.replies_left;
  const bool is_read = &line == &session.data && session.asked;
  if (!is_read) {
    if (reply.starts_with(':')) open_data(std::string(reply.substr(1, reply.size() - 3)));
    if (reply.starts_with('-')) note("gets " + std::string(reply.substr(0, reply.size() - 2)));
    return !reply.starts_with('-');
  }
  if (line.replies_left > 0) return true;
  Cached cached = *std::exchange(session.asked, std::nullopt);
  const std::string key = cached.command[1];
  if (reply.starts_with("*1\r\n")) reply.remove_prefix(4);
  // On another connection, an invalidation may overtake the reply that it makes stale.
  const bool is_overtaken = session.cache.erase(key) == 0 && session.target.talk;
  if (is_overtaken || reply.starts_with('-')) return true;
  note("caches " + key);
  cached.reply = reply;
  session.cache.emplace(key, std::move(cached));
  return true;
}

bool Cacher::take_push(std::string_view push) {
  constexpr std::string_view kInvalidate = ">2\r\n$10\r\ninvalidate\r\n";
  if (!push.starts_with(kInvalidate)) return false;
  push.remove_prefix(kInvalidate.size());
  Session& session = *session_;
  if (push.starts_with('_')) {
    note("is told to forget all keys");
    ++flushed_;
    session.cache.clear();
    return true;
  }
  const model::Json keys = take_redis_reply(push).value();
  for (const model::Json& key : keys.get<model::List>()) {
    if (session.cache.erase(key.to_str().substr(1)) == 0) continue;
    note("is told to forget " + key.to_str().substr(1));
    ++invalidated_;
    if (session.target.talk && session.target.node != session.data.node) ++redirected_;
  }
  return true;
}

void Cacher::read() {
  Session& session = *session_;
  const std::string ns = redis_database(session.token.redis_space, session.database);
  const auto& items = truth_.keys.space(ns).items;
  if (items.empty()) return;
  const KeyView item = items.after(tape_.choose(static_cast<uint32_t>(items.size())))->view();
  const std::string key(item.key);
  // DUMP returns a value of any type, with all its elements. But it has the expiry of fields in wall time.
  const bool is_hash = item.type == ValueType::kHash;
  const Cached request{{is_hash ? "HGETALL" : "DUMP", key}};
  if (!session.cache.emplace(key, request).second) return;
  session.asked = request;
  std::vector<model::Words> commands;
  if (session.mode == "OPTIN") commands.push_back({"CLIENT", "CACHING", "YES"});
  // The model allows scripts of other clients only in the workers' database. A script's entry has the
  // replies that it got, and the workers' stream grows beyond a simulated segment of the log.
  if (ns == kWorkerSpace && key != kWorkerStream && !is_hash && tape_.chance(500)) {
    commands.push_back({"EVAL", kDumpScript, "1", key});
  } else if (tape_.chance(300)) {
    commands.insert(commands.end(), {{"MULTI"}, request.command, {"EXEC"}});
  } else {
    commands.push_back(request.command);
  }
  session.data.replies_left = static_cast<uint32_t>(commands.size());
  session.data.talk->say(encode_redis(commands));
}

std::string Cacher::true_reply(const model::Words& command) const {
  std::string reply;
  redis::Overlay keys(&truth_.keys);
  redis::Context context{session_->token.redis_space, std::nullopt, 3, {truth_.keys.lease_ms(), 0}};
  context.database = session_->database;
  context.version = protocol::kNewest;
  const std::vector<std::string_view> args(command.begin(), command.end());
  redis::Call(keys, context, reply).execute(args);
  return reply;
}

// A key may have become a hash with fields that expire before its DUMP was read.
bool Cacher::is_comparable(const model::Words& command) const {
  const std::optional<KeyView> item =
      truth_.keys.get(redis_database(session_->token.redis_space, session_->database), command[1]);
  return command[0] != "DUMP" || !item || first_field_end(*item) == 0;
}

void Cacher::check() {
  Line& line = session_->target.talk ? session_->target : session_->data;
  const Host& host = *hosts_[line.node];
  const Instant now = events_.now();
  contact_timeout_ = std::max(contact_timeout_, host.node().raft().contact_timeout());
  const Duration moment = 250ms + 2 * profile_.latency_max;
  const Duration if_cut_off =
      profile_.by_slowest_clock(2 * contact_timeout_ + limits::kTrackingLook) + moment;
  const bool is_tracking = session_->data.talk && (session_->data.replies_left == 0 || session_->asked);
  const bool is_cut_off = is_tracking && !host.is_frozen() && !host.node().vouches(host.clock());
  line.ticks_cut_off = is_cut_off ? line.ticks_cut_off + 1 : 0;
  if (line.ticks_cut_off * kCacherTick > profile_.by_slowest_clock(limits::kTrackingLook) + moment)
    throw Violation("cache", host.name() + " is cut off, and keeps the connection of a client that caches");
  for (auto& [key, cached] : session_->cache) {
    // A process that stands still can't tell its clients anything.
    if (!cached.reply || host.is_frozen() || !is_comparable(cached.command) ||
        *cached.reply == true_reply(cached.command)) {
      cached.stale.reset();
      continue;
    }
    if (!cached.stale) cached.stale = Staleness{now, truth_.revision()};
    Staleness& stale = *cached.stale;
    if (host.node().store().applied().value >= stale.revision)
      stale.applied_at = std::min(stale.applied_at, now);
    const bool is_untold = stale.applied_at <= now && now - stale.applied_at > moment;
    if (!is_untold && now - stale.since <= if_cut_off) continue;
    throw Violation("cache", "a client has had a stale value of " + key + " for " +
                                 std::to_string(in_ms(now - stale.since)) + " ms, and " + host.name() +
                                 (is_untold ? " has applied the change" : " has not closed its connection"));
  }
}

void Cacher::report(std::map<std::string, uint64_t>& counts) const {
  counts["cached key invalidated"] = invalidated_;
  counts["invalidation redirected"] = redirected_;
  counts["cache invalidated"] = flushed_;
}

}  // namespace patronus::sim
