// What Redis 7.0 answers to commands for strings, as its command reference says, on a map.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace patronus::sim {

// A reply is a list of lines: "+OK", ":5", "$text", "nil", "*2" and then the elements, or "-ERR", which is
// the start of an error. "~s" or "~ms" and a number stands for a time to live that began as that many
// seconds.
using RedisWords = std::vector<std::string>;

// No time passes here, so keys should live for much longer than a trial takes, and not equally long.
class RedisModel {
 public:
  // `unix_seconds`: the time, for commands that name a point in time.
  explicit RedisModel(int64_t unix_seconds) : unix_seconds_(unix_seconds) {}

  // The command is in capitals and has the right syntax.
  [[nodiscard]] RedisWords run(const RedisWords& command);
  // In their order.
  [[nodiscard]] RedisWords matching(const std::string& pattern) const;

 private:
  struct Value {
    std::string text;
    int64_t seconds = 0;  // to live; 0: for ever
  };

  RedisWords read(const RedisWords& command) const;
  std::string set(const RedisWords& command);
  std::string expire(const RedisWords& command);
  std::string add(const std::string& key, int64_t number);
  std::string get(const std::string& key) const;
  std::string part(const std::string& key, int64_t first, int64_t last) const;
  // `unit` is EX, PX, EXAT or PXAT.
  int64_t seconds_of(const std::string& unit, const std::string& number) const;

  int64_t unix_seconds_;
  std::map<std::string, Value> values_;
};

}  // namespace patronus::sim
