// What the functions that Lua calls have in common. The library is Lua's build as C++, whose errors are
// exceptions: destructors run, but Lua catches every other exception too, so none may pass through it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <string_view>

namespace patronus::scripts {

class Transcript;
class UnreadCalls;

inline constexpr std::string_view kTooMuchMemory =
    "ERR the script needs more than 128 MiB of memory, so nothing was done";

inline constexpr const char* kScriptSource = "@user_script";  // the name of a script's chunk

// The state that all coroutines of an interpreter share.
struct Running {
  size_t bytes = 0;
  size_t bytes_max = SIZE_MAX;
  std::string_view stop;  // if set, the script is being aborted with this error, which it can't catch
  Transcript* calls = nullptr;
  const UnreadCalls* unread = nullptr;  // of the script
  bool is_read_only = false;
  int protocol = 2;
  uint64_t random = 0;
};

inline Running& running(lua_State* lua) {
  void* data = nullptr;
  lua_getallocf(lua, &data);
  return *static_cast<Running*>(data);
}

// Raises the value on top of the stack.
[[noreturn]] inline void raise_top(lua_State* lua) {
  lua_error(lua);
  __builtin_unreachable();
}

inline void push_text(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

// Raises an error with this text, prefixed with the script's current line.
[[noreturn]] inline void raise_text(lua_State* lua, std::string_view text) {
  luaL_where(lua, 1);
  push_text(lua, text);
  lua_concat(lua, 2);
  raise_top(lua);
}

[[noreturn]] inline void stop_run(lua_State* lua, std::string_view error) {
  if (running(lua).stop.empty()) running(lua).stop = error;
  lua_pushnil(lua);
  raise_top(lua);
}

// Raises an error again if the script is being aborted. Call it after catching a Lua error, and before
// anything that has an effect.
inline void pass_stop_on(lua_State* lua) {
  if (!running(lua).stop.empty()) stop_run(lua, {});
}

// Aborts the script unless `bytes` more fit its memory limit. Use it for buffers outside Lua that will become
// a Lua string.
inline void check_memory_limit(lua_State* lua, size_t bytes) {
  const Running& run = running(lua);
  if (run.bytes + bytes > run.bytes_max) stop_run(lua, kTooMuchMemory);
}

// Empty unless the value is a string or a number, which becomes a string.
inline std::string_view text_at(lua_State* lua, int at) {
  size_t size = 0;
  const char* text = lua_tolstring(lua, at, &size);
  return {text == nullptr ? "" : text, size};
}

inline std::string_view text_argument(lua_State* lua, int at) {
  size_t size = 0;
  const char* text = luaL_checklstring(lua, at, &size);
  return {text, size};
}

// Truncates to an integer. A number out of range becomes INT64_MIN, as in Redis on x86.
inline int64_t whole_number(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<int64_t>(number) : INT64_MIN;
}

// Pushes a field of the table on top, without asking its metatable. Returns the field's type.
inline int push_field(lua_State* lua, const char* name) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
  return lua_type(lua, -1);
}

// Each function creates the global table of that name: `redis`, `cmsgpack` or `struct`.
void open_redis(lua_State* lua);
void open_cmsgpack(lua_State* lua);
void open_struct(lua_State* lua);

}  // namespace patronus::scripts
