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
constexpr const char* kCollectionShapes[] = {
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

constexpr const char* kGroupShapes[] = {
    "XADD :t MAXLEN 2|9|9 id name value",
    "XADD :t MAXLEN 2|9|9 id name value",
    "XGROUP CREATE :t g|g|h 0|0|$ MKSTREAM ENTRIESREAD 0",
    "XGROUP CREATE :t g 0 MKSTREAM ENTRIESREAD 0",
    "XREADGROUP GROUP g|g|g|h c|d COUNT 1|2 NOACK||| STREAMS :t >",
    "XREADGROUP GROUP g c|d COUNT 1|9 STREAMS :t >",
    "XREADGROUP GROUP g c|d COUNT 1|9 STREAMS :t >|0",
    "XACK :t g pending",
    "XAUTOCLAIM :t g c|d 0 0 COUNT 1|9",
    "XPENDING :t g|g|h - + 9999",
    "XGROUP DESTROY :t g|h|h",
    "XGROUP DELCONSUMER :t g c|d",
};

constexpr const char* kFieldExpiryShapes[] = {
    "HSET :h name value",
    "HSET :h name value",
    "HPEXPIRE :h milliseconds|milliseconds|0 NX|XX|GT|LT||| FIELDS 1 name",
    "HPEXPIRE :h milliseconds FIELDS 1 name",
    "HPERSIST|HPTTL :h FIELDS 1 name",
    "HGETALL :h",
};

// Mostly the id of an entry that is pending somewhere.
std::string draw_pending_id(const Draw& d) {
  model::Words ids{"1-1"};
  for (const auto& [space, keys] : d.state().spaces) {
    for (const auto& [name, key] : keys) {
      if (!key.groups.contains("g")) continue;
      for (const auto& [id, pending] : key.groups.at("g").pending) ids.push_back(std::to_string(id) + "-1");
    }
  }
  return d.pick_of(ids);
}

// The offsets are in three parts of a long string. None is the highest bit of a byte, and none clears a bit
// of 0xff, so the model knows which values are UTF-8.
constexpr const char* kBitmapShapes[] = {
    "SETBIT :m|key 3|15999|16001|40007 1",
    "SETBIT :m 15999|40007 0",
    "SETRANGE :m|key 1|2001 value",
    "GET|BITCOUNT|STRLEN :m",
    "GETRANGE :m 1998 2003",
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
  if (word == "pending") return draw_pending_id(d);
  if (word == "count") return model::kCountScript;
  if (word == "swap") return model::kSwapScript;
  return word == "rotate" ? model::kRotateScript : word;
}

const char* draw_shape(const Draw& d, const std::string& space) {
  // Only a trim that removes several entries and keeps several takes more than one step.
  if (d.profile.has_low(Ceiling::kLongStepWork) && d.chance(200))
    return d.key_in(space, "trimmed").elements.size() < 4 ? "XADD trimmed MAXLEN 9 id name value"
                                                          : "XADD trimmed MAXLEN 2|3|9 id name value";
  return d.chance(120)   ? d.pick_of(kBitmapShapes)
         : d.chance(250) ? d.pick_of(kFieldExpiryShapes)
         : d.chance(250) ? d.pick_of(kGroupShapes)
         : d.chance(550) ? d.pick_of(kCollectionShapes)
                         : d.pick_of(kRedisShapes);
}

model::Words draw_redis_command(const Draw& d, const std::string& space) {
  model::Words command;
  std::istringstream shape(draw_shape(d, space));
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
  const std::string space = d.pick({"redis", "redis-1"});
  model::Request request{"", {{"_namespace", space}}, {}, {draw_redis_command(d, space)}};
  if (d.chance(10)) return {"redis FLUSHDB", request.args, {}, {{"FLUSHDB"}}};
  request.action = model::redis_action(request.commands[0]);
  if (!may_be_queued(request.commands[0]) || !d.chance(200)) return request;
  request.action = "redis EXEC";
  for (int64_t left = d.number(3); left > 0; --left) {
    const model::Words command = draw_redis_command(d, space);
    if (may_be_queued(command)) request.commands.push_back(command);
  }
  return request;
}

constexpr Choice kRedisChoices[] = {{1, draw_redis_request}};

}  // namespace

std::span<const Choice> redis_choices() { return kRedisChoices; }

}  // namespace patronus::sim
