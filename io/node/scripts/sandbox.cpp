#include "io/node/scripts/sandbox.h"

#include <algorithm>
#include <climits>
#include <cmath>
#include <cstdint>
#include <ctime>
#include <string>

// Only Debian has headers for these modules.
extern "C" {
int luaopen_bit(lua_State* lua);
int luaopen_cjson(lua_State* lua);
}

namespace patronus::scripts {
namespace {

// In a wrapper of a Lua function: calls the original function, which is the wrapper's upvalue.
int run_original(lua_State* lua) { return lua_tocfunction(lua, lua_upvalueindex(1))(lua); }

int refuse_change(lua_State* lua) { raise_text(lua, "Attempt to modify a readonly table"); }

int refuse_unknown_global(lua_State* lua) {
  raise_text(lua,
             "Script attempted to access nonexistent global variable '" + std::string(text_at(lua, 2)) + "'");
}

bool is_view(lua_State* lua, int at) {
  if (luaL_getmetafield(lua, at, "__newindex") == 0) return false;
  const bool refuses = lua_tocfunction(lua, -1) == refuse_change;
  lua_pop(lua, 1);
  return refuses;
}

// Replaces the table on top with a read-only proxy for it (a "view"). getmetatable() of the proxy returns the
// value at stack index `decoy`.
void make_view(lua_State* lua, int decoy) {
  lua_newtable(lua);
  lua_createtable(lua, 0, 3);
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua, refuse_change);
  lua_setfield(lua, -2, "__newindex");
  lua_pushvalue(lua, decoy);
  lua_setfield(lua, -2, "__metatable");
  lua_setmetatable(lua, -2);
  lua_remove(lua, -2);
}

int change_unless_view(lua_State* lua) { return is_view(lua, 1) ? refuse_change(lua) : run_original(lua); }

int get_through_view(lua_State* lua) {
  if (is_view(lua, 1) && luaL_getmetafield(lua, 1, "__index") != 0) lua_replace(lua, 1);
  return run_original(lua);
}

int catch_all_but_stop(lua_State* lua) {
  const int results = run_original(lua);
  pass_stop_on(lua);
  return results;
}

// pcall() returns the error of a command as a string.
int catch_as_text(lua_State* lua) {
  const int results = catch_all_but_stop(lua);
  if (lua_toboolean(lua, -results) == 0 && lua_istable(lua, -1)) {
    push_field(lua, "err") == LUA_TSTRING ? lua_remove(lua, -2) : lua_pop(lua, 1);
  }
  return results;
}

// Lua's own unpack() has an integer overflow for a huge range, so check the range first.
int unpack_in_range(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t last = luaL_optint(lua, 3, static_cast<int>(lua_objlen(lua, 1)));
  if (last - first >= LUAI_MAXCSTACK) raise_text(lua, "too many results to unpack");
  return run_original(lua);
}

// The library's bit.tohex() overflows its buffer for the most negative digit count, so clamp the count first.
int hex_in_range(lua_State* lua) {
  if (lua_isnumber(lua, 2) != 0) {
    const double digits = lua_tonumber(lua, 2);
    lua_pushnumber(lua, std::isnan(digits) ? 8 : std::clamp(digits, -8.0, 8.0));
    lua_replace(lua, 2);
  }
  return run_original(lua);
}

int return_loaded(lua_State* lua, std::string_view text, const char* name) {
  if (load_source(lua, text, name)) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int load_string(lua_State* lua) {
  const std::string_view text = text_argument(lua, 1);
  return return_loaded(lua, text, luaL_optstring(lua, 2, text.data()));
}

// load(). All chunks are read first, so that no script code runs while Lua parses.
int load_pieces(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  const char* name = luaL_optstring(lua, 2, "=(load)");
  std::string text;
  for (bool goes_on = true; goes_on; lua_pop(lua, 1)) {
    lua_pushvalue(lua, 1);
    lua_call(lua, 0, 1);
    if (!lua_isnil(lua, -1) && lua_isstring(lua, -1) == 0)
      raise_text(lua, "reader function must return a string");
    goes_on = !text_at(lua, -1).empty();
    text += text_at(lua, -1);
    check_memory_limit(lua, text.size());
  }
  return return_loaded(lua, text, name);
}

// The generator of lrand48(), so that a seed gives the numbers that it gives in Redis.
int draw_random(lua_State* lua) {
  uint64_t& state = running(lua).random;
  state = (state * 0x5deece66d + 0xb) % (uint64_t{1} << 48);
  const double fraction = static_cast<double>((state >> 17) % INT32_MAX) / INT32_MAX;
  const int count = lua_gettop(lua);
  if (count > 2) raise_text(lua, "wrong number of arguments");
  const double low = count == 2 ? luaL_checkint(lua, 1) : 1;
  const double high = count > 0 ? luaL_checkint(lua, count) : 1;
  luaL_argcheck(lua, low <= high, count, "interval is empty");
  lua_pushnumber(lua, count == 0 ? fraction : std::floor(fraction * (high - low + 1)) + low);
  return 1;
}

int seed_random(lua_State* lua) {
  running(lua).random = uint64_t{static_cast<uint32_t>(luaL_checkint(lua, 1))} << 16 | 0x330e;
  return 0;
}

// os.clock(). Nodes replicate a script's calls and not the script itself, so the result needn't be
// deterministic.
int read_cpu_time(lua_State* lua) {
  lua_pushnumber(lua, static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
  return 1;
}

struct StandIn {
  const char* library;
  const char* name;
  lua_CFunction function;  // null: the function is removed
};
// With newproxy(), a script could leave code behind that the garbage collector runs.
constexpr StandIn kStandIns[] = {{"_G", "dofile", nullptr},
                                 {"_G", "loadfile", nullptr},
                                 {"_G", "print", nullptr},
                                 {"_G", "newproxy", nullptr},
                                 {"_G", "load", load_pieces},
                                 {"_G", "loadstring", load_string},
                                 {"_G", "pcall", catch_as_text},
                                 {"_G", "xpcall", catch_all_but_stop},
                                 {"coroutine", "resume", catch_all_but_stop},
                                 {"_G", "rawget", get_through_view},
                                 {"_G", "rawset", change_unless_view},
                                 {"_G", "setmetatable", change_unless_view},
                                 {"table", "insert", change_unless_view},
                                 {"_G", "unpack", unpack_in_range},
                                 {"bit", "tohex", hex_in_range},
                                 {"math", "random", draw_random},
                                 {"math", "randomseed", seed_random}};

void open_libraries(lua_State* lua) {
  for (const lua_CFunction open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math, luaopen_bit}) {
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 0);
  }
  lua_pushcfunction(lua, luaopen_cjson);
  lua_call(lua, 0, 1);
  lua_setglobal(lua, "cjson");
  open_redis(lua);
  open_cmsgpack(lua);
  open_struct(lua);
  for (const StandIn& stand_in : kStandIns) {
    lua_getglobal(lua, stand_in.library);
    if (stand_in.function == nullptr) {
      lua_pushnil(lua);
    } else {
      lua_getfield(lua, -1, stand_in.name);
      lua_pushcclosure(lua, stand_in.function, 1);
    }
    lua_setfield(lua, -2, stand_in.name);
    lua_pop(lua, 1);
  }
}

}  // namespace

void open_sandbox(lua_State* lua) {
  open_libraries(lua);
  lua_pushboolean(lua, 0);
  const int decoy = lua_gettop(lua);
  lua_newtable(lua);
  make_view(lua, decoy);
  lua_replace(lua, decoy);
  for (const char* name :
       {"bit", "cjson", "cmsgpack", "coroutine", "math", "redis", "string", "struct", "table"}) {
    lua_getglobal(lua, name);
    make_view(lua, decoy);
    lua_setglobal(lua, name);
  }
  lua_createtable(lua, 0, 1);
  lua_pushcfunction(lua, read_cpu_time);
  lua_setfield(lua, -2, "clock");
  make_view(lua, decoy);
  lua_setglobal(lua, "os");
  // The metatable of strings leads to the library `string`.
  push_text(lua, "");
  lua_getmetatable(lua, -1);
  lua_pushvalue(lua, decoy);
  lua_setfield(lua, -2, "__metatable");
  lua_pop(lua, 2);

  lua_createtable(lua, 0, 1);
  lua_pushcfunction(lua, refuse_unknown_global);
  lua_setfield(lua, -2, "__index");
  lua_setmetatable(lua, LUA_GLOBALSINDEX);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  make_view(lua, decoy);
  lua_pushvalue(lua, -1);
  lua_setglobal(lua, "_G");
  lua_remove(lua, decoy);
}

bool load_source(lua_State* lua, std::string_view text, const char* name) {
  if (text.starts_with(LUA_SIGNATURE[0])) {
    push_text(lua, "bytecode can't be loaded");
    return false;
  }
  // Keep the name on the stack: Lua's parser doesn't protect it from the garbage collector.
  lua_pushstring(lua, name);
  const bool is_loaded = luaL_loadbuffer(lua, text.data(), text.size(), name) == 0;
  lua_remove(lua, -2);
  pass_stop_on(lua);
  return is_loaded;
}

}  // namespace patronus::scripts
