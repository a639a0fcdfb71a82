// Trials about the commands of the Redis protocol. Random pipelines and transactions go to changing nodes,
// and every reply must be that of a model (redis_model.h).
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/number_text.h"
#include "io/redis/limits.h"
#include "sim/trials/redis_model.h"
#include "sim/trials/talks.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class RedisCommandTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  // What is sent, and the reply that it must get.
  using Turn = std::pair<std::string, RedisWords>;

  void commands_are_as_in_redis();
  void connections_are_as_in_redis();
  void wrong_commands_are_refused();

  std::string pick(const RedisWords& words) {
    return words[tape_.choose(static_cast<uint32_t>(words.size()))];
  }
  std::string draw_key() { return pick({"a", "ab", "b", "b*", "c-1"}); }
  std::string draw_value() { return pick({"", "7", "-3", "text", "two\r\nlines", "9223372036854775807"}); }
  std::string draw_pattern() { return pick({"*", "a*", "?", "b\\*", "[a-b]*", "[^a]*", "*b*", "c?1", "x"}); }
  // `unit` as in RedisModel. No two times are equal.
  std::string draw_time(const std::string& unit);
  RedisWords draw_set();
  RedisWords draw_write();
  RedisWords draw_read();
  void add_transaction(RedisModel& model, std::vector<Turn>& turns);
  void scan(const RedisModel& model, const std::vector<std::unique_ptr<Talk>>& talks);

  std::string make_token(const std::string& fields);
  std::unique_ptr<Talk> connect(uint32_t number) {
    return std::make_unique<Talk>(client(number), any(), "", ListenPort::kRedis);
  }
  static std::string encoded(const RedisWords& command);
  // Adds the reply that begins at `at`, and moves `at` behind it. Returns false if it is incomplete.
  static bool read_reply(const std::string& heard, size_t& at, RedisWords& lines);
  RedisWords next_reply(Talk& talk, const std::string& asked);
  static bool fits(const std::string& wanted, const std::string& line);
  // Sends everything without waiting, then compares the replies.
  void converse(Talk& talk, const std::vector<Turn>& turns);

  int64_t unix_seconds_ = 0;
  int64_t times_ = 0;
};

}  // namespace

std::vector<Trials::Trial> RedisCommandTrials::all() {
  const auto apart = [this](void (RedisCommandTrials::*trial)()) {
    return [this, trial] { try_apart(calm_profile(tape_.chance(500) ? 3 : 1), Special{}, trial); };
  };
  return {
      {"Redis commands are as in Redis", true, 200, apart(&RedisCommandTrials::commands_are_as_in_redis)},
      {"Redis connections are as in Redis", true, 60,
       apart(&RedisCommandTrials::connections_are_as_in_redis)},
      {"wrong Redis commands are refused", true, 60, apart(&RedisCommandTrials::wrong_commands_are_refused)},
  };
}

std::unique_ptr<Trials> redis_command_trials(Examination& shared) {
  return std::make_unique<RedisCommandTrials>(shared);
}

std::string RedisCommandTrials::make_token(const std::string& fields) {
  calm_down();
  const HttpAnswer made =
      insist(ask_as_admin(any(), "POST", "/api/v1/tokens", fields), 201, "making a token");
  return text_between(made.body, "\"token\":\"", "\"");
}

std::string RedisCommandTrials::encoded(const RedisWords& command) {
  std::string bytes = "*" + std::to_string(command.size()) + "\r\n";
  for (const std::string& word : command) bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return bytes;
}

bool RedisCommandTrials::read_reply(const std::string& heard, size_t& at, RedisWords& lines) {
  const size_t end = heard.find("\r\n", at);
  if (end == std::string::npos) return false;
  const std::string line = heard.substr(at, end - at);
  at = end + 2;
  const auto size = static_cast<size_t>(exact_number(std::string_view(line).substr(1)).value_or(0));
  if (line == "$-1" || line == "_") {
    lines.emplace_back("nil");
  } else if (line[0] == '$' || line[0] == '=') {
    if (heard.size() < at + size + 2) return false;
    lines.push_back(line[0] + heard.substr(at, size));
    at += size + 2;
  } else {
    lines.push_back(line);
    for (size_t left = line[0] == '*' ? size : line[0] == '%' ? 2 * size : 0; left > 0; --left) {
      if (!read_reply(heard, at, lines)) return false;
    }
  }
  return true;
}

RedisWords RedisCommandTrials::next_reply(Talk& talk, const std::string& asked) {
  RedisWords lines;
  size_t at = 0;
  const auto is_whole = [&] {
    lines.clear();
    at = 0;
    return read_reply(talk.heard(), at, lines);
  };
  const bool has_come = within(10s, is_whole);
  // A node that fetches the whole state refuses clients some time before it restarts.
  const bool is_unavailable = !has_come || lines[0].starts_with("-CLUSTERDOWN") ||
                              lines[0].starts_with("-TRYAGAIN") || lines[0].starts_with("-UNCERTAIN");
  if (is_unavailable && within(5s, [&] { return is_upset(); })) throw GiveUp{};
  if (!has_come) fail(asked + " is not answered");
  talk.heard().erase(0, at);
  return lines;
}

bool RedisCommandTrials::fits(const std::string& wanted, const std::string& line) {
  if (wanted.starts_with('-')) return line.starts_with(wanted);
  if (wanted.ends_with("...")) return line.starts_with(wanted.substr(0, wanted.size() - 3));
  if (!wanted.starts_with('~')) return line == wanted;
  const bool is_ms = wanted.starts_with("~ms");
  const int64_t left = exact_number(std::string_view(line).substr(1)).value_or(0) / (is_ms ? 1'000 : 1);
  const int64_t passed = std::stoll(wanted.substr(is_ms ? 3 : 2)) - left;
  return passed >= -1 && passed < 60;
}

void RedisCommandTrials::converse(Talk& talk, const std::vector<Turn>& turns) {
  if (!within(10s, [&] { return talk.is_open(); }) && is_upset()) throw GiveUp{};
  std::string all;
  for (const auto& [text, wanted] : turns) all += text + (text.starts_with('*') ? "" : "\r\n");
  speak(talk, all, tape_.chance(200) && all.size() < 1'000 ? 20 : 100'000);
  const auto joined = [](const RedisWords& lines) {
    std::string text;
    for (const std::string& line : lines) text += " " + line;
    return text;
  };
  for (const auto& [text, wanted] : turns) {
    RedisWords got = next_reply(talk, text.substr(0, 200));
    // The rest of a long reply doesn't matter.
    if (wanted.back() == "..." && got.size() > wanted.size()) got.resize(wanted.size());
    if (!std::equal(wanted.begin(), wanted.end(), got.begin(), got.end(), fits))
      fail(text.substr(0, 200) + " is answered" + joined(got) + ", not" + joined(wanted));
  }
}

std::string RedisCommandTrials::draw_time(const std::string& unit) {
  const int64_t seconds = 1'000 * (1 + ++times_ * 389 % 1'009) + (unit.ends_with("AT") ? unix_seconds_ : 0);
  return std::to_string(seconds * (unit.starts_with('P') ? 1'000 : 1));
}

RedisWords RedisCommandTrials::draw_set() {
  RedisWords command{"SET", draw_key(), draw_value()};
  if (tape_.chance(400)) command.push_back(pick({"NX", "XX"}));
  if (tape_.chance(200)) command.emplace_back("GET");
  if (tape_.chance(600)) {
    command.push_back(pick({"EX", "PX", "EXAT", "PXAT", "KEEPTTL"}));
    if (command.back() != "KEEPTTL") command.push_back(draw_time(command.back()));
  }
  return command;
}

RedisWords RedisCommandTrials::draw_write() {
  if (tape_.chance(250)) return draw_set();
  const std::string name =
      pick({"SETNX", "GETSET", "APPEND", "SETEX", "PSETEX", "MSET", "DEL", "UNLINK", "INCR", "DECR", "INCRBY",
            "DECRBY", "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST", "GETDEL", "GETEX"});
  RedisWords command{name, draw_key()};
  const auto add = [&](const RedisWords& words) {
    command.insert(command.end(), words.begin(), words.end());
  };
  if (name == "SETNX" || name == "GETSET" || name == "APPEND") add({draw_value()});
  if (name.ends_with("SETEX")) add({draw_time(name), draw_value()});
  if (name == "MSET") add({draw_value(), draw_key(), draw_value()});
  if (name == "UNLINK") add({draw_key()});
  if (name.ends_with("BY")) add({pick({"5", "-2", "0"})});
  if (name.find("EXPIRE") != std::string::npos) {
    add({tape_.chance(100) ? "-1000" : draw_time(name)});
    if (tape_.chance(600)) add({pick({"NX", "XX", "GT", "LT"})});
    if (command.back() == "LT" && tape_.chance(500)) add({"XX"});
  }
  if (name == "GETEX" && tape_.chance(800)) {
    add({pick({"EX", "PX", "EXAT", "PXAT", "PERSIST"})});
    if (command.back() != "PERSIST") add({draw_time(command.back())});
  }
  return command;
}

RedisWords RedisCommandTrials::draw_read() {
  const std::string name =
      pick({"GET", "GET", "TTL", "PTTL", "EXISTS", "STRLEN", "TYPE", "MGET", "GETRANGE", "KEYS", "DBSIZE"});
  if (name == "DBSIZE") return {name};
  if (name == "KEYS") return {name, draw_pattern()};
  if (name == "GETRANGE")
    return {name, draw_key(), pick({"0", "1", "-2", "-9"}), pick({"-1", "-3", "1", "50"})};
  if (name == "MGET" || (name == "EXISTS" && tape_.chance(300))) return {name, draw_key(), draw_key()};
  return {name, draw_key()};
}

// One that writes can read only some things, and return one value (deploy/docs/redis.md).
void RedisCommandTrials::add_transaction(RedisModel& model, std::vector<Turn>& turns) {
  turns.push_back({"MULTI", {"+OK"}});
  RedisModel after = model;
  const uint32_t count = tape_.choose(5);
  RedisWords replies{"*" + std::to_string(count)};
  bool writes = false;
  bool reads_more = false;
  int values = 0;
  for (uint32_t i = 0; i < count; ++i) {
    const bool is_write = tape_.chance(600);
    const RedisWords command = is_write ? draw_write() : i == 0 ? draw_read() : RedisWords{"TTL", draw_key()};
    const std::string& name = command[0];
    writes = writes || is_write;
    reads_more = reads_more || !(is_write || name == "GET" || name.ends_with("TTL") ||
                                 (name == "EXISTS" && command.size() == 2));
    values += name.starts_with("GET") || std::count(command.begin(), command.end(), "GET") > 0 ? 1 : 0;
    turns.push_back({encoded(command), {"+QUEUED"}});
    for (std::string& line : after.run(command)) replies.push_back(std::move(line));
  }
  if (tape_.chance(100)) {
    turns.push_back({"DISCARD", {"+OK"}});
  } else if (writes && (reads_more || values > 1)) {
    turns.push_back({"EXEC", {"-ERR a transaction that writes"}});
  } else {
    turns.emplace_back("EXEC", std::move(replies));
    model = std::move(after);
  }
}

// A cursor works at every node.
void RedisCommandTrials::scan(const RedisModel& model, const std::vector<std::unique_ptr<Talk>>& talks) {
  const std::string pattern = draw_pattern();
  RedisWords keys;
  std::string cursor = "0";
  for (int steps = 0; steps == 0 || cursor != "0"; ++steps) {
    Talk& talk = *talks[tape_.choose(static_cast<uint32_t>(talks.size()))];
    talk.say(encoded({"SCAN", cursor, "MATCH", pattern, "COUNT", pick({"1", "2", "10"}), "TYPE", "string"}));
    const RedisWords reply = next_reply(talk, "SCAN");
    if (reply.size() < 3 || steps > 10) fail("SCAN doesn't come to an end: " + reply[0]);
    cursor = reply[1].substr(1);
    keys.insert(keys.end(), reply.begin() + 3, reply.end());
  }
  expect_that(keys == model.matching(pattern), "SCAN finds other keys than match " + pattern);
}

void RedisCommandTrials::commands_are_as_in_redis() {
  const std::string secret = make_token(R"({"name":"bot","role":"operator"})");
  const std::string database = pick({"0", "15"});
  std::vector<std::unique_ptr<Talk>> talks;
  for (uint32_t i = 1; i <= 2; ++i) {
    talks.push_back(connect(i));
    const Turn hello = tape_.chance(500) ? Turn{"HELLO 3 AUTH bot " + secret, {"%7", "..."}}
                                         : Turn{"AUTH " + secret, {"+OK"}};
    converse(*talks.back(), {hello, {"SELECT " + database, {"+OK"}}});
  }
  unix_seconds_ = leader()->clock().wall.unix_ms / 1'000;
  RedisModel model(unix_seconds_);
  for (uint32_t rounds = 5 + tape_.choose(20); rounds > 0; --rounds) {
    std::vector<Turn> turns;
    for (uint32_t left = 1 + tape_.choose(6); left > 0; --left) {
      if (tape_.chance(150)) {
        add_transaction(model, turns);
        continue;
      }
      const RedisWords command = tape_.chance(600) ? draw_write() : draw_read();
      turns.emplace_back(encoded(command), model.run(command));
    }
    converse(*talks[tape_.choose(2)], turns);
    if (tape_.chance(150)) scan(model, talks);
  }
}

void RedisCommandTrials::connections_are_as_in_redis() {
  const std::string secret = make_token(R"({"name":"bot","role":"viewer","namespaces":["redis"]})");
  const std::unique_ptr<Talk> talk = connect(1);
  converse(*talk, {{"GET a", {"-NOAUTH"}},
                   {"HELLO 2", {"-NOAUTH"}},
                   {"AUTH bot wrong", {"-WRONGPASS"}},
                   {"AUTH other " + secret, {"-WRONGPASS"}},
                   {"HELLO 4", {"-NOPROTO"}},
                   {"HELLO 2 AUTH bot " + secret + " SETNAME shop", {"*14", "$server", "$redis", "..."}},
                   {"CLIENT GETNAME", {"$shop"}},
                   {"CLIENT SETNAME 'a b'", {"-ERR Client names"}},
                   {"CLIENT SETNAME cart", {"+OK"}},
                   {"CLIENT SETINFO lib-name x", {"+OK"}},
                   {"CLIENT ID", {":..."}},
                   {"CLIENT INFO", {"$id=..."}},
                   {"CLIENT KILL", {"-ERR unknown subcommand"}},
                   {"PING", {"+PONG"}},
                   {"ping x", {"$x"}},
                   {R"(ECHO "a\x41\n")", {"$aA\n"}},
                   {"TIME", {"*2", "$1...", "$..."}},
                   {"INFO persistence", {"$# Persistence\r\nloading:0\r\n"}},
                   {"COMMAND COUNT", {":..."}},
                   {"COMMAND LIST", {"*...", "$append", "..."}},
                   {"COMMAND", {"*...", "*10", "$append", ":3", "..."}},
                   {"COMMAND INFO nothing get", {"*2", "nil", "*10", "$get", ":2", "*1", "+readonly", "..."}},
                   {"COMMAND DOCS get", {"*2", "$get", "*4", "$summary", "..."}},
                   {"GET a", {"nil"}},
                   {"SET a 1", {"-NOPERM"}},
                   {"SELECT 16", {"-ERR DB index"}},
                   {"SELECT 1", {"+OK"}},
                   {"GET a", {"-NOPERM"}},
                   {"HELLO 3", {"%7", "..."}},
                   {"INFO", {"=txt:# Server..."}},
                   {"QUIT", {"+OK"}}});
  expect_end(*talk, "QUIT");
}

void RedisCommandTrials::wrong_commands_are_refused() {
  const std::string secret = make_token(R"({"name":"bot","role":"operator"})");
  const std::unique_ptr<Talk> talk = connect(1);
  converse(*talk, {{"AUTH bot " + secret, {"+OK"}},
                   {"SET a 1", {"+OK"}},
                   {"LPUSH a 1", {"-ERR unknown command"}},
                   {"GET", {"-ERR wrong number"}},
                   {"MSET a 2 b", {"-ERR wrong number"}},
                   {"SET a 2 NX XX", {"-ERR syntax"}},
                   {"SET a 2 EX 1 PX 1", {"-ERR syntax"}},
                   {"SET a 2 EX 0", {"-ERR invalid expire"}},
                   {"SET a 2 EX 9223372036854775807", {"-ERR invalid expire"}},
                   {"SET a 2 EX soon", {"-ERR value is not an integer"}},
                   {R"(SET "\xff" 2)", {"-ERR this key"}},
                   {"DEL a \"\"", {"-ERR this key"}},
                   {"EXPIRE a 1 NX GT", {"-ERR NX and"}},
                   {"EXPIRE a 1 GT LT", {"-ERR GT and"}},
                   {"EXPIRE a 1 SOON", {"-ERR Unsupported"}},
                   {"DECRBY a -9223372036854775808", {"-ERR decrement"}},
                   {"SCAN x", {"-ERR invalid cursor"}},
                   {"SCAN 12345", {"-ERR invalid cursor"}},
                   {"SCAN 0 COUNT 0", {"-ERR syntax"}},
                   {"EXEC", {"-ERR EXEC without"}},
                   {"MULTI", {"+OK"}},
                   {"SET a 2", {"+QUEUED"}},
                   {"MULTI", {"-ERR MULTI calls"}},
                   {"PING", {"-ERR 'ping' can't"}},
                   {"GET", {"-ERR wrong number"}},
                   {"EXEC", {"-EXECABORT"}}});
  if (tape_.chance(200)) {
    const std::string large(limits::kRedisRequestBytesMax, 'x');
    converse(*talk,
             {{encoded({"SET", "a", large}), {"-ERR a command has at most"}},
              {encoded({"SET", "a", large.substr(0, limits::kValueBytesMax + 1)}), {"-ERR string exceeds"}}});
  }
  converse(*talk, {{"MGET a b", {"*2", "$1", "nil"}},
                   {pick({"*x\r\n", "*1\r\nGET\r\n", "*1\r\n$-2\r\n", "GET \"a"}), {"-ERR Protocol error"}}});
  expect_end(*talk, "a protocol error");
}

}  // namespace patronus::sim
