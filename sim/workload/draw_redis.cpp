// Commands of Redis, alone and in transactions.
#include <sstream>

#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

// Words in lower case are drawn. Of "A|B" one is taken, and an empty choice adds nothing.
constexpr const char* kRedisShapes[] = {
    "SET key value",
    "SET key value NX|XX| GET|| KEEPTTL|",
    "SET key value NX|XX| EX seconds",
    "SET key value PX milliseconds GET|",
    "SETNX|GETSET|APPEND key value",
    "SETEX key seconds value",
    "PSETEX key milliseconds value",
    "MSET key value key value",
    "INCR|DECR key",
    "INCRBY|DECRBY key 5|-2|0",
    "DEL|UNLINK key key|",
    "GETDEL|PERSIST key",
    "GETEX key PERSIST|",
    "GETEX key EX seconds",
    "EXPIRE key seconds|-1 NX|XX|GT|LT|",
    "PEXPIRE key milliseconds XX| GT|LT|",
    "GET key",
    "GET|TYPE|STRLEN key",
    "TTL|PTTL key",
    "MGET|EXISTS key key|",
    "GETRANGE key 0|1|-2|-9 -1|-3|1|50",
    "DBSIZE",
    "KEYS pattern",
    "SCAN 0 MATCH pattern COUNT 100",
};

model::Words draw_redis_command(const Draw& d) {
  model::Words command;
  std::istringstream shape(d.pick_of(kRedisShapes));
  for (std::string part; shape >> part;) {
    model::Words choices{""};
    for (const char c : part) c == '|' ? void(choices.emplace_back()) : choices.back().push_back(c);
    const std::string& word = d.pick_of(choices);
    if (word.empty()) continue;
    command.push_back(word == "key"            ? d.key()
                      : word == "value"        ? d.value()
                      : word == "seconds"      ? std::to_string(d.seconds())
                      : word == "milliseconds" ? std::to_string(d.seconds() * 700)
                      : word == "pattern" ? d.pick({"*", "a*", "?", "[a-b]*", "[^a]*", "*b*", "b?c", "x"})
                                          : word);
  }
  return command;
}

model::Request draw_redis_request(Draw& d) {
  model::Request request{"", {{"_namespace", d.pick({"redis", "redis-1"})}}, {}, {draw_redis_command(d)}};
  request.action = "redis " + request.commands[0][0];
  // With a full quota, a transaction is done in part, by a rule that the model doesn't have.
  if (d.profile.fills_quota || d.profile.small_quotas || !d.chance(200)) return request;
  request.action = "redis EXEC";
  for (int64_t left = d.number(3); left > 0; --left) {
    const model::Words command = draw_redis_command(d);
    if (command[0] != "KEYS" && command[0] != "SCAN") request.commands.push_back(command);
  }
  return request;
}

constexpr Choice kRedisChoices[] = {{1, draw_redis_request}};

}  // namespace

std::span<const Choice> redis_choices() { return kRedisChoices; }

}  // namespace patronus::sim
