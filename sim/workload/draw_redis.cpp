// Commands of Redis, alone and in transactions.
#include <sstream>

#include "sim/model/redis.h"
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

// A word with ':' is mostly the key that follows, so that a collection has time to grow.
constexpr const char* kLaterRedisShapes[] = {
    "HSET :h name value",
    "HSET :h name value",
    "HDEL :h name",
    "HGETALL :h",
    "SADD|SADD|SREM :s name",
    "SMEMBERS :s",
    "LPUSH|RPUSH :l value",
    "LPUSH|RPUSH :l value",
    "LPOP|RPOP :l",
    "LRANGE :l 0 -1",
    "ZADD :z -1|0|2 name",
    "ZADD :z -1|0|2 name",
    "ZREM :z name",
    "ZPOPMIN :z",
    "ZRANGE :z 0 -1 WITHSCORES",
    "XADD :t MAXLEN 0|2|9 id name value",
    "XRANGE :t - +",
    "RENAME :h|:s|:l|:z|:t|key key",
    "EXPIRE :h|:s|:l|:z|:t seconds",
    "DEL|TYPE :h|:s|:l|:z|:t",
    "EVAL count 1 key",
    "EVAL swap 1 key 7|-3|x value",
    "EVAL rotate 1 :l value",
};

std::string draw_redis_word(const Draw& d, const std::string& word) {
  if (word == "key") return d.key();
  if (word.starts_with(':')) return d.chance(200) ? d.key() : word.substr(1);
  if (word == "name") return d.pick({"a", "b", "ab", ""});
  if (word == "value") return d.value();
  if (word == "seconds") return std::to_string(d.seconds());
  if (word == "milliseconds") return std::to_string(d.seconds() * 700);
  if (word == "pattern") return d.pick({"*", "a*", "?", "[a-b]*", "[^a]*", "*b*", "b?c", "x"});
  if (word == "id") return std::to_string(d.serial) + "-1";
  if (word == "count") return model::kCountScript;
  if (word == "swap") return model::kSwapScript;
  return word == "rotate" ? model::kRotateScript : word;
}

model::Words draw_redis_command(const Draw& d) {
  model::Words command;
  const bool is_later = d.chance(d.state().is_upgraded ? 550 : 100);
  std::istringstream shape(is_later ? d.pick_of(kLaterRedisShapes) : d.pick_of(kRedisShapes));
  for (std::string part; shape >> part;) {
    model::Words choices{""};
    for (const char c : part) c == '|' ? void(choices.emplace_back()) : choices.back().push_back(c);
    const std::string& word = d.pick_of(choices);
    if (!word.empty()) command.push_back(draw_redis_word(d, word));
  }
  return command;
}

// The log has SCAN in other words, and a script that is refused leaves the other commands done.
bool may_be_queued(const model::Words& command) { return command[0] != "SCAN" && command[0] != "EVAL"; }

model::Request draw_redis_request(Draw& d) {
  model::Request request{"", {{"_namespace", d.pick({"redis", "redis-1"})}}, {}, {draw_redis_command(d)}};
  if (d.chance(10)) return {"redis FLUSHDB", request.args, {}, {{"FLUSHDB"}}};
  request.action = "redis " + request.commands[0][0];
  // In protocol version 1, a full quota lets a transaction be done in part, by a rule that the model lacks.
  const bool may_be_partial =
      (d.profile.fills_quota || d.profile.small_quotas) && (d.profile.versions || !d.state().is_upgraded);
  if (may_be_partial || !may_be_queued(request.commands[0]) || !d.chance(200)) return request;
  request.action = "redis EXEC";
  for (int64_t left = d.number(3); left > 0; --left) {
    const model::Words command = draw_redis_command(d);
    if (may_be_queued(command)) request.commands.push_back(command);
  }
  return request;
}

constexpr Choice kRedisChoices[] = {{1, draw_redis_request}};

}  // namespace

std::span<const Choice> redis_choices() { return kRedisChoices; }

}  // namespace patronus::sim
