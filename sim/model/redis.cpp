// The commands for strings and keys, and transactions.
#include "sim/model/redis.h"

#include <fnmatch.h>

#include <algorithm>
#include <limits>

namespace patronus::sim::model {
namespace {

Key with_bytes(Key key, const std::string& bytes, size_t plain_max) {
  const bool is_long = bytes.size() > plain_max;
  if (is_long || key.is_long()) key.type = is_long ? kLongStringType : kUntyped;
  key.value = is_long ? "" : bytes;
  key.elements.assign(is_long ? 1 : 0, {.value = bytes});
  return key;
}

Json redis_set(const Redis& r) {
  const Json old = r.has("GET") ? r.reply() : Json();
  const bool is_unmet = r.has(r.key() == nullptr ? "XX" : "NX");
  Key key = with_bytes({.expires_ms = r.desired_end_ms()}, r.words[2], r.run.rules.plain_string_bytes);
  if (r.has("KEEPTTL") && r.key() != nullptr)
    std::tie(key.expires_ms, key.lease) = std::tie(r.key()->expires_ms, r.key()->lease);
  if (!is_unmet) r.run.put(r.space, r.words[1], key);
  return r.has("GET") ? old : is_unmet ? Json() : Json("+OK");
}

Json redis_mset(const Redis& r) {
  for (size_t i = 1; i < r.words.size(); i += 2)
    r.run.put(r.space, r.words[i], with_bytes({}, r.words[i + 1], r.run.rules.plain_string_bytes));
  return Json("+OK");
}

Json redis_append(const Redis& r) {
  r.edit(r.value() + r.words[2], r.plain_edited_bytes());
  return to_json(r.value().size());
}

Json redis_incrby(const Redis& r) {
  const std::optional<int64_t> old = r.key() == nullptr ? 0 : whole_number(r.value());
  if (!old) return beginning_with("-ERR value is not an integer");
  const int64_t step = r.number(2);
  using Limits = std::numeric_limits<int64_t>;
  if (step > 0 ? *old > Limits::max() - step : *old < Limits::min() - step)
    return beginning_with("-ERR increment or decrement would overflow");
  r.change(std::to_string(*old + step), r.run.rules.plain_string_bytes);
  return to_json(*old + step);
}

Json redis_del(const Redis& r) {
  return to_json(std::count_if(r.words.begin() + 1, r.words.end(),
                               [&](const auto& key) { return r.run.erase(r.space, key); }));
}

Json redis_getdel(const Redis& r) {
  Json old = r.reply();
  r.run.erase(r.space, r.words[1]);
  return old;
}

Json redis_expire(const Redis& r) {
  if (r.key() == nullptr) return to_json(0);
  const int64_t expiry = r.now_ms() + std::max<int64_t>(r.number(2), 0) * (r.words[0] == "EXPIRE" ? 1000 : 1);
  const bool is_unmet = !r.permits_end(r.end_ms(), expiry);
  if (!is_unmet) r.end_at(expiry);
  return to_json(is_unmet ? 0 : 1);
}

Json redis_persist(const Redis& r) {
  if (r.key() == nullptr || r.end_ms() == 0) return to_json(0);
  r.end_at(0);
  return to_json(1);
}

Json redis_getex(const Redis& r) {
  Json old = r.reply();
  if (r.has("PERSIST")) redis_persist(r);
  if (r.key() != nullptr && r.desired_end_ms() != 0) r.end_at(r.desired_end_ms());
  return old;
}

Json redis_ttl(const Redis& r) {
  if (r.key() == nullptr || r.end_ms() == 0) return to_json(r.key() == nullptr ? -2 : -1);
  return r.words[0] == "TTL" ? r.run.time_left(r.end_ms(), 1000, 500) : r.run.time_left(r.end_ms(), 1, 0);
}

Json redis_mget(const Redis& r) {
  List values;
  for (size_t i = 1; i < r.words.size(); ++i) {
    const bool is_string = r.key(i) != nullptr && r.key(i)->kind() == "string";
    values.push_back(is_string ? Json("$" + r.key(i)->bytes()) : Json());
  }
  return to_json(values);
}

Json redis_exists(const Redis& r) {
  return to_json(std::count_if(r.words.begin() + 1, r.words.end(),
                               [&](const auto& key) { return r.run.find(r.space, key) != nullptr; }));
}

Json redis_getrange(const Redis& r) {
  const std::string value = r.value();
  const auto position = [&](int64_t at) {
    return std::max<int64_t>(at < 0 ? std::ssize(value) + at : at, 0);
  };
  const bool is_reversed = r.number(2) < 0 && r.number(3) < 0 && r.number(2) > r.number(3);
  std::string part = "$";
  for (int64_t at = position(r.number(2));
       !is_reversed && at <= position(r.number(3)) && at < std::ssize(value); ++at)
    part += value[static_cast<size_t>(at)];
  return Json(part);
}

Json redis_keys(const Redis& r) {
  List names;
  for (const auto& [name, key] : r.run.state.spaces.at(r.space)) {
    if (fnmatch(r.words[1].c_str(), name.c_str(), 0) == 0) names.emplace_back("$" + name);
  }
  return to_json(names);
}

const RedisCommands kRedisCommands = {
    {"GET", [](const Redis& r) { return r.reply(); }},
    {"SET", redis_set},
    {"SETNX",
     [](const Redis& r) {
       return to_json(r.as({"SET", r.words[1], r.words[2], "NX"}) == Json("+OK") ? 1 : 0);
     }},
    {"SETEX", [](const Redis& r) { return r.as({"SET", r.words[1], r.words[3], "EX", r.words[2]}); }},
    {"PSETEX", [](const Redis& r) { return r.as({"SET", r.words[1], r.words[3], "PX", r.words[2]}); }},
    {"GETSET", [](const Redis& r) { return r.as({"SET", r.words[1], r.words[2], "GET"}); }},
    {"MSET", redis_mset},
    {"APPEND", redis_append},
    {"INCRBY", redis_incrby},
    {"DECRBY", [](const Redis& r) { return r.as({"INCRBY", r.words[1], std::to_string(-r.number(2))}); }},
    {"INCR", [](const Redis& r) { return r.as({"INCRBY", r.words[1], "1"}); }},
    {"DECR", [](const Redis& r) { return r.as({"INCRBY", r.words[1], "-1"}); }},
    {"DEL", redis_del},
    {"UNLINK", redis_del},
    {"GETDEL", redis_getdel},
    {"GETEX", redis_getex},
    {"EXPIRE", redis_expire},
    {"PEXPIRE", redis_expire},
    {"PERSIST", redis_persist},
    {"TTL", redis_ttl},
    {"PTTL", redis_ttl},
    {"MGET", redis_mget},
    {"EXISTS", redis_exists},
    {"GETRANGE", redis_getrange},
    {"TYPE", [](const Redis& r) { return Json(r.key() == nullptr ? "+none" : "+" + r.key()->kind()); }},
    {"STRLEN", [](const Redis& r) { return to_json(r.value().size()); }},
    {"DBSIZE", [](const Redis& r) { return to_json(r.run.state.spaces.at(r.space).size()); }},
    {"KEYS", redis_keys},
    // The generator asks for all keys in one step: SCAN 0 MATCH pattern COUNT 100.
    {"SCAN", [](const Redis& r) { return to_json(List{Json("$0"), r.as({"KEYS", r.words[3]})}); }},
};

}  // namespace

std::string Redis::value() const {
  if (key() != nullptr && key()->kind() != "string") throw WrongType{};
  return key() == nullptr ? "" : key()->bytes();
}

int64_t Redis::desired_end_ms() const {
  const auto option = std::find_if(words.begin() + 2, words.end(),
                                   [](const auto& word) { return word == "EX" || word == "PX"; });
  return option == words.end() ? 0
                               : now_ms() + whole_number(option[1]).value() * (*option == "EX" ? 1000 : 1);
}

bool Redis::permits_end(int64_t old_ms, int64_t desired_ms) const {
  if (old_ms == 0) return !has("XX") && !has("GT");
  return !has("NX") && (!has("GT") || desired_ms > old_ms) && (!has("LT") || desired_ms < old_ms);
}

void Redis::change(const std::string& value, size_t plain_max) const {
  run.put(space, words[1], with_bytes(key() == nullptr ? Key() : *key(), value, plain_max));
}

void Redis::end_at(int64_t end_ms) const {
  Key changed = *key();
  changed.expires_ms = end_ms;
  changed.lease = 0;
  if (end_ms != 0 && end_ms <= now_ms()) {
    run.erase(space, words[1]);
  } else {
    run.put(space, words[1], changed);
  }
}

Json Redis::as(const Words& other) const {
  return (kRedisCommands.contains(other[0]) ? kRedisCommands : redis_collection_commands())
      .at(other[0])({run, other});
}

Response run_redis(Execution& run) {
  const bool is_transaction = run.request.action == "redis EXEC";
  List replies;
  for (const Words& args : run.request.commands) {
    try {
      replies.push_back(Redis{run, args}.as(args));
    } catch (const WrongType&) {
      replies.push_back(beginning_with("-WRONGTYPE"));
    }
  }
  return {200, is_transaction ? to_json(replies) : replies.front()};
}

}  // namespace patronus::sim::model
