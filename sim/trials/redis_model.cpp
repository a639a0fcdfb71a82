#include "sim/trials/redis_model.h"

#include <fnmatch.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/number_text.h"

namespace patronus::sim {
namespace {

std::string redis_number(int64_t number) { return ":" + std::to_string(number); }

bool has_redis_option(const RedisWords& command, const std::string& option) {
  return std::find(command.begin() + 3, command.end(), option) != command.end();
}

}  // namespace

int64_t RedisModel::seconds_of(const std::string& unit, const std::string& number) const {
  return std::stoll(number) / (unit.starts_with('P') ? 1'000 : 1) -
         (unit.ends_with("AT") ? unix_seconds_ : 0);
}

std::string RedisModel::get(const std::string& key) const {
  return values_.contains(key) ? "$" + values_.at(key).text : "nil";
}

std::string RedisModel::part(const std::string& key, int64_t first, int64_t last) const {
  const std::string text = values_.contains(key) ? values_.at(key).text : "";
  if (first < 0 && last < 0 && first > last) return "$";
  const auto place = [&](int64_t at) { return std::max<int64_t>(at < 0 ? std::ssize(text) + at : at, 0); };
  std::string found = "$";
  for (int64_t at = place(first); at <= place(last) && at < std::ssize(text); ++at)
    found += text[static_cast<size_t>(at)];
  return found;
}

RedisWords RedisModel::matching(const std::string& pattern) const {
  RedisWords keys;
  for (const auto& [key, value] : values_) {
    if (fnmatch(pattern.c_str(), key.c_str(), 0) == 0) keys.push_back("$" + key);
  }
  return keys;
}

RedisWords RedisModel::read(const RedisWords& command) const {
  const std::string& name = command[0];
  if (name == "DBSIZE") return {redis_number(std::ssize(values_))};
  const std::string& key = command[1];
  if (name == "KEYS" || name == "MGET") {
    RedisWords all = name == "KEYS" ? matching(key) : RedisWords{};
    for (size_t i = 1; name == "MGET" && i < command.size(); ++i) all.push_back(get(command[i]));
    all.insert(all.begin(), "*" + std::to_string(all.size()));
    return all;
  }
  if (name == "EXISTS") {
    return {redis_number(std::count_if(command.begin() + 1, command.end(),
                                       [&](const std::string& one) { return values_.contains(one); }))};
  }
  if (name == "GET") return {get(key)};
  if (name == "GETRANGE") return {part(key, std::stoll(command[2]), std::stoll(command[3]))};
  const bool exists = values_.contains(key);
  if (name == "TYPE") return {exists ? "+string" : "+none"};
  if (name == "STRLEN") return {redis_number(exists ? std::ssize(values_.at(key).text) : 0)};
  if (!exists || values_.at(key).seconds == 0) return {exists ? ":-1" : ":-2"};
  return {(name == "TTL" ? "~s" : "~ms") + std::to_string(values_.at(key).seconds)};
}

std::string RedisModel::set(const RedisWords& command) {
  const std::string& key = command[1];
  const std::string old = get(key);
  const bool is_unmet = has_redis_option(command, values_.contains(key) ? "NX" : "XX");
  if (!is_unmet) {
    Value& value = values_[key];
    value = {command[2], has_redis_option(command, "KEEPTTL") ? value.seconds : 0};
    for (size_t i = 3; i < command.size(); ++i) {
      if (command[i].starts_with("EX") || command[i].starts_with("PX"))
        value.seconds = seconds_of(command[i], command[i + 1]);
    }
  }
  return has_redis_option(command, "GET") ? old : is_unmet ? "nil" : "+OK";
}

std::string RedisModel::expire(const RedisWords& command) {
  const auto at = values_.find(command[1]);
  if (at == values_.end()) return ":0";
  const int64_t old = at->second.seconds;
  const int64_t wanted = seconds_of(command[0], command[2]);
  const auto has = [&](const char* option) { return has_redis_option(command, option); };
  if ((has("NX") && old != 0) || (has("XX") && old == 0) || (has("GT") && (old == 0 || wanted <= old)) ||
      (has("LT") && old != 0 && wanted >= old))
    return ":0";
  at->second.seconds = wanted;
  if (wanted <= 0) values_.erase(at);
  return ":1";
}

std::string RedisModel::add(const std::string& key, int64_t number) {
  const std::optional<int64_t> old = values_.contains(key) ? exact_number(values_.at(key).text) : 0;
  if (!old) return "-ERR value is not an integer";
  if (number > 0 ? *old > INT64_MAX - number : *old < INT64_MIN - number)
    return "-ERR increment or decrement";
  values_[key].text = std::to_string(*old + number);
  return redis_number(*old + number);
}

RedisWords RedisModel::run(const RedisWords& command) {
  const std::string& name = command[0];
  if (name == "DBSIZE") return read(command);
  const std::string& key = command[1];
  if (name == "SET") return {set(command)};
  if (name == "SETNX") return {set({"SET", key, command[2], "NX"}) == "+OK" ? ":1" : ":0"};
  if (name == "GETSET") return {set({"SET", key, command[2], "GET"})};
  if (name.ends_with("SETEX"))
    return {set({"SET", key, command[3], name == "SETEX" ? "EX" : "PX", command[2]})};
  if (name == "MSET") {
    for (size_t i = 1; i < command.size(); i += 2) values_[command[i]] = {command[i + 1]};
    return {"+OK"};
  }
  if (name == "DEL" || name == "UNLINK") {
    const int64_t before = std::ssize(values_);
    for (size_t i = 1; i < command.size(); ++i) values_.erase(command[i]);
    return {redis_number(before - std::ssize(values_))};
  }
  if (name == "APPEND") return {redis_number(std::ssize(values_[key].text += command[2]))};
  if (name.starts_with("INCR") || name.starts_with("DECR"))
    return {add(key, (name.ends_with("BY") ? std::stoll(command[2]) : 1) * (name[0] == 'D' ? -1 : 1))};
  if (name.find("EXPIRE") != std::string::npos) return {expire(command)};
  if (name == "PERSIST")
    return {values_.contains(key) && std::exchange(values_.at(key).seconds, 0) != 0 ? ":1" : ":0"};
  if (name != "GETDEL" && name != "GETEX") return read(command);
  const std::string old = get(key);
  if (name == "GETDEL") values_.erase(key);
  if (values_.contains(key) && command.size() > 2)
    values_.at(key).seconds = command[2] == "PERSIST" ? 0 : seconds_of(command[2], command[3]);
  return {old};
}

}  // namespace patronus::sim
