// What scripts take and return, and their libraries.
#include <gtest/gtest.h>

#include "tests/io/node/scripts/script_leader.h"

namespace patronus::scripts::script_values_test {

TEST(ScriptValues, BecomeReplies) {
  ScriptLeader leader;
  expect_replies(leader, {{"return 3.9", ":3\r\n"},
                          {"return 1e300", ":-9223372036854775808\r\n"},
                          {"return {true, false, 'a', {}, nil, 1}", "*4\r\n:1\r\n$-1\r\n$1\r\na\r\n*0\r\n"},
                          {"return {ok='a\\r\\nb'}", "+a  b\r\n"},
                          {"return {err='MINE a\\nb'}", "-MINE a b\r\n"},
                          {"return redis.error_reply('word')", "-ERR word\r\n"},
                          {"return {map={a=1}}", "*2\r\n$1\r\na\r\n:1\r\n"},
                          {"return {double=1.5}", bulk("1.5")},
                          {"return setmetatable({}, {__index=function() return 1 end})", "*0\r\n"}});
  leader.protocol = 3;
  expect_replies(leader, {{"return false", "_\r\n"},
                          {"redis.setresp(3) return false", "#f\r\n"},
                          {"return {map={a=1}}", "%1\r\n$1\r\na\r\n:1\r\n"},
                          {"return {set={a=true}}", "~1\r\n$1\r\na\r\n"},
                          {"return {double=1.5}", ",1.5\r\n"},
                          {"return {big_number='12'}", "(12\r\n"},
                          {"return {verbatim_string={format='txt', string='a'}}", "=5\r\ntxt:a\r\n"}});
}

TEST(ScriptValues, ComeFromRepliesInTheScriptsProtocol) {
  ScriptLeader leader;
  leader.protocol = 3;
  leader.eval(
      "redis.call('hset', 'h', 'f', 2^53) redis.call('zadd', 'z', 0.5, 'm') redis.call('sadd', 's', 'm')");
  expect_replies(leader, {{"return redis.call('hgetall', 'h')[2]", bulk("9007199254740992")},
                          {"return type(redis.call('get', 'none'))", bulk("boolean")},
                          {"return redis.call('ping').ok", bulk("PONG")},
                          {"redis.setresp(3) return type(redis.call('get', 'none'))", bulk("nil")},
                          {"redis.setresp(3) return #redis.call('hgetall', 'h').map.f", ":16\r\n"},
                          {"redis.setresp(3) return redis.call('smembers', 's').set.m", "#t\r\n"},
                          {"redis.setresp(3) return redis.call('zscore', 'z', 'm').double * 4", ":2\r\n"},
                          {"return redis.pcall('incr', 'h').err:sub(1, 9)", bulk("WRONGTYPE")},
                          {"return select(2, pcall(redis.call, 'incr', 'h')):sub(1, 9)", bulk("WRONGTYPE")}});
  EXPECT_EQ(leader.run({"eval", "return KEYS[1] .. ARGV[2]", "1", "a", "b", "c"}), bulk("ac"));
}

TEST(ScriptValues, ErrorsNameTheirLine) {
  ScriptLeader leader;
  expect_errors(leader, {{"\nerror('mine')", "-ERR user_script:2: mine script: "},
                         {"\n\nredis.call('nothing')", ", on @user_script:3.\r\n"},
                         {"error({})", "-ERR unknown error"},
                         {"return redis.call('get', {})", "must be strings or integers"},
                         {"return (", "-ERR Error compiling script (new function): user_script:1:"},
                         {"#!lua flags=odd\nreturn 1", "Unexpected flag in script shebang: odd"}});
  EXPECT_EQ(leader.run({"eval", "return 1", "1"}),
            "-ERR Number of keys can't be greater than number of args\r\n");
}

TEST(ScriptValues, MessagePack) {
  ScriptLeader leader;
  expect_replies(
      leader,
      {{"return cmsgpack.pack(1, -1, 200, -129, 65537, 'a', true)",
        bulk(std::string("\x01\xff\xcc\xc8\xd1\xff\x7f\xce\0\x01\0\x01\xa1\x61\xc3", 15))},
       {"return cmsgpack.pack({1}, {a=1}, {}, {[2]=1})", bulk("\x91\x01\x81\xa1\x61\x01\x90\x81\x02\x01")},
       {"for _, v in ipairs{0, -32, -33, -128, 2^32, -2^31-1, -2^63, 0.5, 0.1, 1/0, ('x'):rep(70000)} do "
        "assert(cmsgpack.unpack(cmsgpack.pack(v)) == v) end return 1",
        ":1\r\n"},
       {R"lua(return {cmsgpack.unpack_limit('\1\2\3', 1, 1)})lua", "*2\r\n:2\r\n:2\r\n"},
       {"local t = {} t[1] = t return #cmsgpack.pack(t)", ":17\r\n"}});
  expect_errors(leader, {{R"lua(cmsgpack.unpack('\221\255\255\255\255'))lua", "Missing bytes"},
                         {"cmsgpack.unpack('\\193')", "Bad data format"},
                         {"cmsgpack.unpack(('\\145'):rep(100000))", "Too deeply nested"},
                         {"cmsgpack.unpack_one('a', 2)", "greater than input length"}});
}

TEST(ScriptValues, Struct) {
  ScriptLeader leader;
  expect_replies(
      leader,
      {{"return struct.pack('>H<hc2s', 258, -2, 'abc', 'd')", bulk(std::string("\1\2\xfe\xff"
                                                                               "abd\0",
                                                                               8))},
       {R"lua(return {struct.unpack('>i3Bc0', '\255\255\254\2abc')})lua", "*3\r\n:-2\r\n$2\r\nab\r\n:7\r\n"},
       {"return struct.unpack('d', struct.pack('d', 0.25)) * 8", ":2\r\n"},
       {"return struct.size('!4bi')", ":8\r\n"}});
  expect_errors(leader, {{"struct.unpack('i', 'abc')", "data string too short"},
                         {"struct.unpack('bc0', '\\255')", "data string too short"},
                         {"struct.unpack('s', 'abc')", "unfinished string"},
                         {"struct.pack('i99999999999', 1)", "integral size overflow"},
                         {"struct.size('?')", "invalid format option"}});
}

TEST(ScriptValues, OtherLibraries) {
  ScriptLeader leader;
  expect_replies(leader, {{"return cjson.encode(cjson.decode('{\"a\":[1,null]}'))", bulk("{\"a\":[1,null]}")},
                          {"return pcall(cjson.decode, '{') or 0", ":0\r\n"},
                          {"return bit.tohex(bit.bor(1, 254), -2147483648)", bulk("000000FF")},
                          {"return redis.sha1hex('')", bulk("da39a3ee5e6b4b0d3255bfef95601890afd80709")},
                          {"math.randomseed(0) return math.random(1000)", ":171\r\n"}});
}

}  // namespace patronus::scripts::script_values_test
