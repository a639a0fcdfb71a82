// What scripts can't do, and their limits.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/node/scripts/script_leader.h"

namespace patronus::scripts::script_sandbox_test {

TEST(ScriptSandbox, HasNoWayOut) {
  ScriptLeader leader;
  for (const char* name : {"io", "debug", "package", "require", "dofile", "loadfile", "print", "newproxy"})
    expect_errors(leader, {{std::string("return ") + name, "nonexistent global variable"}});
  expect_errors(leader,
                {{"return loadstring(string.dump(function() end))()", "attempt to call a nil value"},
                 {"local d = string.dump(function() end) "
                  "return load(function() local s = d d = nil return s end)()",
                  "attempt to call a nil value"},
                 {"\033Lua", "bytecode"},
                 {"return unpack({}, -2^31, 2^31 - 1)", "too many results"},
                 {"redis.call('@keep', 'a', 'b')", "Unknown Redis command"},
                 {"redis.call('eval', 'return 1', 0)", "not allowed from script"},
                 {"redis.call('multi')", "not allowed from script"},
                 {"os.execute('true')", "attempt to call"},
                 {"#!lua flags=no-writes\nredis.call('del', 'a')", "not allowed from read-only scripts"}});
  EXPECT_TRUE(leader.run({"eval_ro", "redis.call('del', 'a')", "0"}).starts_with("-ERR Write commands"));
}

TEST(ScriptSandbox, GlobalsAndLibrariesStayAsTheyAre) {
  ScriptLeader leader;
  for (const char* script :
       {"a = 1", "redis = 1", "redis.call = 1", "rawset(_G, 'a', 1)", "setmetatable(_G, {})",
        "getmetatable(_G).__index = {}", "getmetatable('').__index = {}", "getfenv(0).a = 1",
        "getfenv(pcall).a = 1", "loadstring('a = 1')()", "table.insert(math, 1)"})
    expect_errors(leader, {{script, "Attempt to modify a readonly table"}});
  const char* changes = "local was = type(redis) setfenv(0, {}) setfenv(1, {}) return was";
  expect_replies(leader, {{changes, bulk("table")}, {changes, bulk("table")}});
}

TEST(ScriptSandbox, TokensShareNothing) {
  ScriptLeader leader;
  expect_errors(leader, {{"cjson.encode_max_depth(1) return cjson.encode({{}})", "nesting"}});
  leader.caller = "other";
  EXPECT_EQ(leader.eval("return cjson.encode({{}})"), bulk("[{}]"));
}

TEST(ScriptSandbox, NothingIsDoneBeyondALimit) {
  ScriptLeader leader;
  leader.known = {"k"};
  const std::string bomb = "function() local s = ('x'):rep(2^16) for i = 1, 20 do s = s .. s end end";
  const std::string large = "local s = ('x'):rep(2^20) ";
  for (const std::string& rest :
       {"pcall(" + bomb + ")", "coroutine.resume(coroutine.create(" + bomb + "))",
        large + "while true do xpcall(function() redis.call('echo', s) end, type) end",
        large + "local t = {} for i = 1, 199 do t[i] = s end pcall(cmsgpack.pack, t)",
        large + "local t = {} for i = 1, 33 do t[i] = s end return t",
        std::string("local t = {} t[1] = t t[2] = t return t")}) {
    const std::string script = "redis.call('set', 'k', 1) " + rest;
    const auto replies = leader.run_job({leader.unit({{"eval", script, "0"}}),
                                         leader.unit({{"eval", "return redis.call('exists', 'k')", "0"}})});
    EXPECT_TRUE(replies[0].ends_with("so nothing was done\r\n"))
        << rest << " gave " << replies[0].substr(0, 99);
    EXPECT_EQ(replies[1], ":0\r\n") << rest;
  }
}

TEST(ScriptSandbox, DepthIsBounded) {
  ScriptLeader leader;
  EXPECT_TRUE(
      leader.eval("local t = {} t[1] = t return t").ends_with("*1\r\n-ERR reached lua stack limit\r\n"));
  expect_errors(leader, {{"local function f() return 1 + f() end f()", "stack overflow"}});
  EXPECT_FALSE(leader.was_void);
}

}  // namespace patronus::scripts::script_sandbox_test
