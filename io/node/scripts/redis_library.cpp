// The table `redis` of scripts.
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/state/redis/commands.h"
#include "core/state/redis/deliveries.h"
#include "core/state/redis/text.h"
#include "io/node/scripts/conversions.h"
#include "io/node/scripts/digest.h"
#include "io/node/scripts/lua.h"
#include "io/node/scripts/transcript.h"
#include "io/node/scripts/unread_calls.h"

namespace patronus::scripts {
namespace {

// Connection and server commands, separated by spaces. Redis refuses them in scripts too.
constexpr std::string_view kNotForScripts =
    " acl auth bgrewriteaof bgsave client cluster config debug discard exec failover fcall fcall_ro function "
    "hello monitor multi psubscribe psync punsubscribe quit replicaof reset role save script shutdown "
    "slaveof "
    "ssubscribe subscribe sunsubscribe sync unsubscribe unwatch wait waitaof watch ";
constexpr std::string_view kNotAllowed = "ERR This Redis command is not allowed from script";
constexpr std::string_view kScannedByDefault = "100";
constexpr int kHighestLevel = 3;  // of the log, and of the flags of replication

[[noreturn]] void raise_error(lua_State* lua, std::string_view text) {
  push_error(lua, text);
  raise_top(lua);
}

// Reads the command's arguments from Lua's stack, where they stay. Returns an error message, or an empty
// string.
std::string_view read_call_arguments(lua_State* lua, std::vector<std::string_view>& args) {
  const int count = lua_gettop(lua);
  if (count == 0) return "ERR Please specify at least one argument for this redis lib call";
  args.reserve(static_cast<size_t>(count));
  for (int i = 1; i <= count; ++i) {
    if (lua_type(lua, i) == LUA_TNUMBER) {
      const double number = lua_tonumber(lua, i);
      push_text(lua, redis::short_real_text(number == 0 ? 0 : number));
      lua_replace(lua, i);
    }
    if (lua_type(lua, i) != LUA_TSTRING)
      return "ERR Lua redis lib command arguments must be strings or integers";
    args.push_back(text_at(lua, i));
  }
  return {};
}

// Why the script may not run the command; empty if it may.
std::string_view refusal(redis::Words args, const redis::CommandInfo* command, const Running& run) {
  if (command == nullptr || command->is_internal()) {
    const bool is_known = args[0].size() < kNotForScripts.size() && !args[0].contains(' ') &&
                          kNotForScripts.contains(' ' + ascii_lower(args[0]) + ' ');
    return is_known ? kNotAllowed : "ERR Unknown Redis command called from script";
  }
  if (!command->takes(args.size())) return "ERR Wrong number of args calling Redis command from script";
  if (command->has(redis::kNotInScripts)) return kNotAllowed;
  if (run.is_read_only && command->has(redis::kWrites))
    return "ERR Write commands are not allowed from read-only scripts.";
  return {};
}

// Runs a command and pushes its reply. Returns false if the reply is an error. With `expects_errors`, as in
// redis.pcall(), the call is never deferred.
bool run_command(lua_State* lua, bool expects_errors) {
  pass_stop_on(lua);
  Running& run = running(lua);
  std::vector<std::string_view> args;
  std::string_view error = read_call_arguments(lua, args);
  const redis::CommandInfo* command = error.empty() ? redis::find_command(args) : nullptr;
  if (command != nullptr && command->since > run.calls->version()) command = nullptr;
  if (error.empty()) error = refusal(args, command, run);
  if (!error.empty()) {
    push_error(lua, error);
    return false;
  }
  // Raise SCAN's default COUNT, since each step is a round trip to the leader. The script's own COUNT comes
  // later in the arguments, and overrides it.
  if (command->name == "scan") args.insert(args.begin() + 2, {"count", kScannedByDefault});
  const bool is_unread = !expects_errors && command->has(redis::kWrites) && run.unread->has_present_call(lua);
  std::string_view reply;
  try {
    run.calls->use_protocol(run.protocol);
    reply = run.calls->call(args, command, is_unread);
  } catch (const Stop& stop) {
    run.stop = stop.error;
  }
  pass_stop_on(lua);
  lua_settop(lua, 0);
  push_reply(lua, reply);
  return !reply.starts_with('-');
}

int redis_call(lua_State* lua) {
  if (!run_command(lua, false)) raise_top(lua);
  return 1;
}

int redis_pcall(lua_State* lua) {
  run_command(lua, true);
  return 1;
}

int redis_sha1hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_error(lua, "ERR wrong number of arguments");
  push_text(lua, digest_of(text_at(lua, 1)));
  return 1;
}

// True if the only argument is a string. Otherwise pushes an error.
bool has_one_string(lua_State* lua) {
  if (lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING) return true;
  push_error(lua, "ERR wrong number or type of arguments");
  return false;
}

int redis_error_reply(lua_State* lua) {
  if (has_one_string(lua)) push_error(lua, text_at(lua, 1).substr(text_at(lua, 1).starts_with('-') ? 1 : 0));
  return 1;
}

int redis_status_reply(lua_State* lua) {
  if (!has_one_string(lua)) return 1;
  lua_createtable(lua, 0, 1);
  lua_pushvalue(lua, 1);
  lua_setfield(lua, -2, "ok");
  return 1;
}

bool is_level(lua_State* lua, int at) {
  const int64_t level = whole_number(lua_tonumber(lua, at));
  return level >= 0 && level <= kHighestLevel;
}

// The text is dropped: applications don't write to the node's log.
int redis_log(lua_State* lua) {
  if (lua_gettop(lua) < 2) raise_error(lua, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0) raise_error(lua, "ERR First argument must be a number (log level).");
  if (!is_level(lua, 1)) raise_error(lua, "ERR Invalid debug level.");
  return 0;
}

int redis_setresp(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_error(lua, "ERR redis.setresp() requires one argument.");
  const int64_t version = whole_number(lua_tonumber(lua, 1));
  if (version != 2 && version != 3) raise_error(lua, "ERR RESP version must be 2 or 3.");
  running(lua).protocol = static_cast<int>(version);
  return 0;
}

// Every write is replicated, whatever the flags say.
int redis_set_repl(lua_State* lua) {
  if (lua_gettop(lua) != 1) raise_error(lua, "ERR redis.set_repl() requires two arguments.");
  if (!is_level(lua, 1))
    raise_error(lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  return 0;
}

int redis_replicate_commands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

}  // namespace

void open_redis(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {{"call", redis_call},
                                            {"pcall", redis_pcall},
                                            {"sha1hex", redis_sha1hex},
                                            {"error_reply", redis_error_reply},
                                            {"status_reply", redis_status_reply},
                                            {"log", redis_log},
                                            {"setresp", redis_setresp},
                                            {"set_repl", redis_set_repl},
                                            {"replicate_commands", redis_replicate_commands},
                                            {nullptr, nullptr}};
  static constexpr std::pair<const char*, int> kNumbers[] = {
      {"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2},   {"LOG_WARNING", 3}, {"REPL_NONE", 0},
      {"REPL_AOF", 1},  {"REPL_SLAVE", 2},  {"REPL_REPLICA", 2}, {"REPL_ALL", 3}};
  luaL_register(lua, "redis", kFunctions);
  for (const auto& [name, number] : kNumbers) {
    lua_pushinteger(lua, number);
    lua_setfield(lua, -2, name);
  }
  lua_pushinteger(lua, 0x070400);
  lua_setfield(lua, -2, "REDIS_VERSION_NUM");
  push_text(lua, "7.4.0");
  lua_setfield(lua, -2, "REDIS_VERSION");
  lua_pop(lua, 1);
}

}  // namespace patronus::scripts
