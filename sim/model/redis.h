// One command of Redis (deploy/docs/reference/redis.md). A reply is a number, null, a list, or a text that
// begins with its type: '+' for a status, '$' for a string, '-' for an error.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "sim/model/state.h"

namespace patronus::sim::model {

// Thrown by a command that meets a value of another type, before it changes anything.
struct WrongType {};

// In the selected database.
struct Redis {
  Execution& run;
  const Words& words;
  std::string space = run.arg("_namespace");

  const Key* key(size_t at = 1) const { return run.find(space, words[at]); }
  // Empty if there is no such key.
  std::string value() const;
  Json reply() const { return key() == nullptr ? Json() : Json("$" + value()); }
  int64_t number(size_t at) const { return whole_number(words[at]).value(); }
  bool has(const char* option) const {
    return std::find(words.begin() + 2, words.end(), option) != words.end();
  }
  // From which expiries count.
  int64_t now_ms() const { return run.script_ms != 0 ? run.script_ms : run.lease_ms; }
  // When the key ends, by itself or with its lease; 0: never.
  int64_t end_ms() const {
    return key()->lease == 0 ? key()->expires_ms : run.state.leases.at(key()->lease).expires_ms;
  }
  // What the option EX or PX says; 0 without them.
  int64_t desired_end_ms() const;
  // Whether the options NX, XX, GT and LT permit the change; 0 is never.
  bool permits_end(int64_t old_ms, int64_t desired_ms) const;
  // A change of the value keeps its type and its end.
  void change(const std::string& value, size_t plain_max) const;
  // For a command that writes only some bytes or bits: a long string stays one.
  void edit(const std::string& value, size_t plain_max) const {
    change(value, key() != nullptr && key()->is_long() ? 0 : plain_max);
  }
  [[nodiscard]] size_t plain_edited_bytes() const {
    return run.state.is_closed ? run.rules.plain_edited_bytes : run.rules.plain_string_bytes;
  }
  void end_at(int64_t end_ms) const;
  // Runs another command.
  Json as(const Words& other) const;
};

using RedisCommands = std::map<std::string, Json (*)(const Redis&)>;
// redis_collections.cpp: the commands that redis.cpp lacks.
const RedisCommands& redis_collection_commands();
// redis_bitmaps.cpp: some of them, and what the parts of a long string count in a quota.
Json redis_setbit(const Redis& r);
Json redis_bitcount(const Redis& r);
Json redis_setrange(const Redis& r);
int64_t long_string_bytes(const std::string& bytes);
// redis_groups.cpp: those of consumer groups.
Json redis_xgroup(const Redis& r);
Json redis_xreadgroup(const Redis& r);
Json redis_xack(const Redis& r);
Json redis_xautoclaim(const Redis& r);
Json redis_xpending(const Redis& r);
// As the table of permissions names it.
inline std::string redis_action(const Words& args) {
  return "redis " + args[0] + (args[0] == "XGROUP" ? "|" + args[1] : "");
}

// The scripts that the model knows. Each has one key.
inline constexpr const char* kCountScript =
    "local n = redis.call('STRLEN', KEYS[1]) redis.call('SET', KEYS[1], string.rep('x', (n + 1) % 9)) return "
    "n";
inline constexpr const char* kSwapScript =
    "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end "
    "return redis.call('SET', KEYS[1], ARGV[2], 'EX', 1000)";
// Its writes have lines of their own, so that they can be deferred.
inline constexpr const char* kRotateScript =
    "redis.call('RPUSH', KEYS[1], ARGV[1])\n"
    "if redis.call('LLEN', KEYS[1]) > 2 then\n"
    "  redis.call('LPOP', KEYS[1])\n"
    "end\n"
    "return redis.call('LRANGE', KEYS[1], 0, -1)";

}  // namespace patronus::sim::model
