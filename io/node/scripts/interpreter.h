// One lua_State, with the scripts that it has compiled.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/redis/redis_ops.h"
#include "io/node/scripts/lua.h"
#include "io/node/scripts/transcript.h"
#include "io/node/scripts/unread_calls.h"

namespace patronus::scripts {

struct Invocation {
  std::string_view digest;
  redis::Words keys;
  redis::Words arguments;
  bool is_read_only = false;
  int protocol = 2;  // the client's RESP version
};

// An interpreter that has thrown Stop must not be used again.
class Interpreter {
 public:
  explicit Interpreter(uint64_t seed);
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  [[nodiscard]] bool has(std::string_view digest) const { return scripts_.contains(digest); }
  // Compiles and caches a script, and may evict all other scripts. Returns the error message if the text
  // doesn't compile.
  [[nodiscard]] std::optional<std::string> compile(std::string_view digest, std::string_view text);
  // Runs a script for which has() is true, and appends its RESP reply to `reply`.
  void run(const Invocation& invocation, Transcript& calls, std::string& reply);
  [[nodiscard]] size_t bytes() const { return running_.bytes; }

 private:
  struct Script {
    int function = 0;  // a reference in Lua's registry, like globals_, view_ and handler_
    bool has_flags = false;
    bool writes = true;
    UnreadCalls unread;
  };

  // Calls `work` in Lua's protected mode, and throws Stop if it fails. Lua's errors are caught only here.
  template <typename Work>
  void protect(Work work);
  void set_array(const char* name, redis::Words items);
  // Parses the shebang line, if any, and removes it from `text`. Returns an error message if it is invalid.
  [[nodiscard]] static std::optional<std::string> read_flags(std::string_view& text, Script& script);

  Running running_;
  std::unique_ptr<lua_State, decltype(&lua_close)> lua_;
  int globals_ = 0;
  int view_ = 0;  // the read-only proxy of the globals
  int handler_ = 0;
  std::map<std::string, Script, std::less<>> scripts_;
  size_t text_bytes_ = 0;
};

}  // namespace patronus::scripts
