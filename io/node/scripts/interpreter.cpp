#include "io/node/scripts/interpreter.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/assert.h"
#include "core/state/redis/reply_writer.h"
#include "io/node/scripts/conversions.h"
#include "io/node/scripts/limits.h"
#include "io/node/scripts/sandbox.h"

namespace patronus::scripts {
namespace {

// If a run grows the heap by more than this, a full garbage collection follows.
constexpr size_t kGarbageBytesMax = 4 * limits::kMiB;

void* allocate_for_lua(void* data, void* block, size_t old_size, size_t size) {
  Running& run = *static_cast<Running*>(data);
  void* moved = nullptr;
  if (size == 0) {
    std::free(block);
  } else {
    const bool fits =
        size <= old_size || (size <= run.bytes_max && run.bytes - old_size <= run.bytes_max - size);
    if (fits) moved = std::realloc(block, size);
    if (moved == nullptr) {
      if (run.stop.empty()) run.stop = kTooMuchMemory;
      return nullptr;
    }
  }
  run.bytes = run.bytes - old_size + size;
  return moved;
}

// Lua's message handler. Turns an error into the table {text, "source:line"} while the script's stack still
// exists.
int describe_error(lua_State* lua) {
  if (!running(lua).stop.empty()) return 1;
  std::string text = "ERR ";
  if (lua_istable(lua, 1)) {
    text = push_field(lua, "err") == LUA_TSTRING ? text_at(lua, -1) : "ERR unknown error";
  } else if (lua_isboolean(lua, 1)) {
    text += lua_toboolean(lua, 1) != 0 ? "true" : "false";
  } else {
    text += lua_isstring(lua, 1) != 0 ? text_at(lua, 1) : luaL_typename(lua, 1);
  }
  lua_createtable(lua, 2, 0);
  push_text(lua, text.substr(0, text.find('\0')));
  lua_rawseti(lua, -2, 1);
  lua_Debug frame{};
  const auto load_frame = [&](int level) {
    return lua_getstack(lua, level, &frame) != 0 && lua_getinfo(lua, "Sl", &frame) != 0;
  };
  if (load_frame(1) && (std::string_view(frame.what) != "C" || load_frame(2))) {
    lua_pushfstring(lua, "%s:%d", frame.source, frame.currentline);
    lua_rawseti(lua, -2, 2);
  }
  return 1;
}

std::string error_on_top(lua_State* lua, std::string_view digest) {
  if (!lua_istable(lua, -1))
    return "ERR Error running script " + std::string(digest) + ", " + std::string(text_at(lua, -1));
  lua_rawgeti(lua, -1, 1);
  lua_rawgeti(lua, -2, 2);
  std::string text(text_at(lua, -2));
  if (!lua_isnil(lua, -1))
    text.append(" script: ").append(digest).append(", on ").append(text_at(lua, -1)).append(".");
  return text;
}

// Removes and returns the text before the first separator. The separator is removed too.
std::string_view take_until(std::string_view& text, std::string_view separators) {
  const std::string_view taken = text.substr(0, text.find_first_of(separators));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

}  // namespace

template <typename Work>
void Interpreter::protect(Work work) {
  const size_t at_start = running_.bytes;
  running_.bytes_max = at_start + limits::kLuaRunBytesMax;
  auto all = [&](lua_State* lua) {
    work(lua);
    lua_settop(lua, 0);
    if (running_.bytes > at_start + kGarbageBytesMax) lua_gc(lua, LUA_GCCOLLECT, 0);
  };
  const auto enter = [](lua_State* lua) {
    (*static_cast<decltype(all)*>(lua_touserdata(lua, 1)))(lua);
    return 0;
  };
  const int status = lua_cpcall(lua_.get(), enter, &all);
  if (!running_.stop.empty()) throw Stop{running_.stop};
  if (status != 0) throw Stop{"ERR the interpreter of scripts has failed, so nothing was done"};
}

Interpreter::Interpreter(uint64_t seed) : lua_(lua_newstate(allocate_for_lua, &running_), lua_close) {
  if (!lua_) throw Stop{kTooMuchMemory};
  running_.random = seed;
  protect([&](lua_State* lua) {
    open_sandbox(lua);
    view_ = luaL_ref(lua, LUA_REGISTRYINDEX);
    lua_pushvalue(lua, LUA_GLOBALSINDEX);
    globals_ = luaL_ref(lua, LUA_REGISTRYINDEX);
    lua_pushcfunction(lua, describe_error);
    handler_ = luaL_ref(lua, LUA_REGISTRYINDEX);
  });
}

std::optional<std::string> Interpreter::read_flags(std::string_view& text, Script& script) {
  if (!text.starts_with("#!")) return std::nullopt;
  const size_t end = text.find('\n');
  if (end == std::string_view::npos) return "ERR Invalid script shebang";
  std::string_view line = text.substr(0, end);
  text.remove_prefix(end);
  constexpr std::string_view kBlanks = " \t\r";
  if (const std::string_view engine = take_until(line, kBlanks); engine != "#!lua")
    return "ERR Unexpected engine in script shebang: " + std::string(engine);
  script.has_flags = true;
  while (!line.empty()) {
    std::string_view option = take_until(line, kBlanks);
    if (!option.empty() && !option.starts_with("flags="))
      return "ERR Unknown lua shebang option: " + std::string(option);
    for (take_until(option, "="); !option.empty();) {
      const std::string_view flag = take_until(option, ",");
      if (flag == "no-writes") {
        script.writes = false;
      } else if (flag != "allow-oom" && flag != "allow-stale" && flag != "no-cluster" &&
                 flag != "allow-cross-slot-keys") {
        return "ERR Unexpected flag in script shebang: " + std::string(flag);
      }
    }
  }
  return std::nullopt;
}

std::optional<std::string> Interpreter::compile(std::string_view digest, std::string_view text) {
  if (has(digest)) return std::nullopt;
  Script script;
  std::optional<std::string> error = read_flags(text, script);
  if (error) return error;
  protect([&](lua_State* lua) {
    if (!load_source(lua, text, kScriptSource)) {
      error = "ERR Error compiling script (new function): " + std::string(text_at(lua, -1));
      return;
    }
    if (scripts_.size() >= limits::kScriptsMax || text_bytes_ + text.size() > limits::kScriptsBytesMax) {
      for (const auto& [name, old] : std::exchange(scripts_, {}))
        luaL_unref(lua, LUA_REGISTRYINDEX, old.function);
      text_bytes_ = 0;
    }
    script.unread = UnreadCalls(lua);
    script.function = luaL_ref(lua, LUA_REGISTRYINDEX);
    scripts_.emplace(digest, std::move(script));
    text_bytes_ += text.size();
  });
  return error;
}

void Interpreter::set_array(const char* name, redis::Words items) {
  lua_State* lua = lua_.get();
  lua_rawgeti(lua, LUA_REGISTRYINDEX, globals_);
  lua_createtable(lua, static_cast<int>(items.size()), 0);
  for (int number = 0; const std::string_view word : items) {
    push_text(lua, word);
    lua_rawseti(lua, -2, ++number);
  }
  lua_setfield(lua, -2, name);
  lua_pop(lua, 1);
}

void Interpreter::run(const Invocation& invocation, Transcript& calls, std::string& reply) {
  const auto found = scripts_.find(invocation.digest);
  PATRONUS_ASSERT(found != scripts_.end(), "a script is compiled before it runs");
  const Script& script = found->second;
  redis::ReplyWriter out(reply, invocation.protocol);
  if (invocation.is_read_only && script.has_flags && script.writes)
    return out.error("ERR Can not execute a script with write flag using *_ro command.");
  running_.calls = &calls;
  running_.unread = &script.unread;
  running_.is_read_only = invocation.is_read_only || !script.writes;
  running_.protocol = 2;
  protect([&](lua_State* lua) {
    set_array("KEYS", invocation.keys);
    set_array("ARGV", invocation.arguments);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, handler_);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, script.function);
    // An earlier run may have changed both with setfenv().
    lua_rawgeti(lua, LUA_REGISTRYINDEX, view_);
    lua_pushvalue(lua, -1);
    lua_replace(lua, LUA_GLOBALSINDEX);
    lua_setfenv(lua, -2);
    const bool has_failed = lua_pcall(lua, 0, 1, -2) != 0;
    pass_stop_on(lua);
    has_failed ? out.error(error_on_top(lua, invocation.digest))
               : pop_reply(lua, reply, invocation.protocol, limits::kRedisRequestBytesMax);
  });
}

}  // namespace patronus::scripts
