// Hashes, sets, lists, sorted sets and streams over HTTP, and the routes that run Redis commands.
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::collections_api_test {
namespace {

using test::ApiAnswer;
using test::parsed_json;
using Words = std::vector<std::string>;

constexpr const char* kResp = "Content-Type: application/x-resp\r\n";

class CollectionsApi : public testing::Test {
 protected:
  ApiAnswer run(const std::string& way, const std::vector<Words>& commands) {
    std::string body;
    for (const Words& args : commands) {
      body += "*" + std::to_string(args.size()) + "\r\n";
      for (const std::string& word : args) body += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
    }
    return api.ask("POST /api/v1/redis/app/" + way, body, kResp);
  }
  picojson::value elements(const std::string& key) {
    return api.ask("GET /api/v1/state/app/" + key).json().get("elements");
  }
  picojson::value first_item(const std::string& query) {
    return api.ask("GET /api/v1/state/app" + query).json().get("items").get(0);
  }

  test::ApiNode api;
};

TEST_F(CollectionsApi, EachTypeShowsItsElements) {
  EXPECT_EQ(run("write", {{"HSET", "h", "f", "\xff"},
                          {"SADD", "s", ""},
                          {"RPUSH", "l", "b", "a"},
                          {"ZADD", "z", "inf", "a", "-1.5", "b"},
                          {"XADD", "x", "5-1", "f", "v"}})
                .body,
            ":1\r\n:1\r\n:2\r\n:2\r\n$3\r\n5-1\r\n");
  EXPECT_EQ(elements("h"), parsed_json(R"([{"field":"f","value_base64":"/w=="}])"));
  EXPECT_EQ(elements("s"), parsed_json(R"([{"member":""}])"));
  EXPECT_EQ(elements("l"), parsed_json(R"([{"value":"b"},{"value":"a"}])"));
  EXPECT_EQ(elements("z"), parsed_json(R"([{"member":"b","score":"-1.5"},{"member":"a","score":"inf"}])"));
  EXPECT_EQ(elements("x"), parsed_json(R"([{"id":"5-1","fields":[{"field":"f","value":"v"}]}])"));
  const ApiAnswer list = api.ask("GET /api/v1/state/app/l?meta=1");
  EXPECT_EQ(list.header("X-Patronus-Type") + list.text("type") + list.text("size"), "listlist2");
  EXPECT_FALSE(list.json().contains("value"));
}

TEST_F(CollectionsApi, AStreamShowsNothingOfItsConsumerGroups) {
  run("write", {{"XADD", "x", "5-1", "f", "v"}, {"XGROUP", "CREATE", "x", "g", "0"}});
  EXPECT_EQ(run("write", {{"XCLAIM", "x", "g", "c", "0", "5-1", "FORCE", "JUSTID"}}).body,
            "*1\r\n$3\r\n5-1\r\n");
  EXPECT_EQ(elements("x"), parsed_json(R"([{"id":"5-1","fields":[{"field":"f","value":"v"}]}])"));
  const ApiAnswer stream = api.ask("GET /api/v1/state/app/x?limit=1");
  EXPECT_EQ(stream.text("size") + " " + stream.text("cursor"), "1 null");
}

TEST_F(CollectionsApi, PagesReachMembersThatBeginAlike) {
  for (int i = 0; i < 7; ++i) run("write", {{"ZADD", "z", "1", std::string(9'000, 'm') + std::to_string(i)}});
  std::string ends;
  for (std::string cursor; cursor != "null";) {
    const ApiAnswer page = api.ask("GET /api/v1/state/app/z?limit=2&cursor=" + cursor);
    ASSERT_EQ(page.status, 200);
    const picojson::array found = page.json().get("elements").get<picojson::array>();
    for (const picojson::value& element : found) ends += element.get("member").to_str().back();
    cursor = page.text("cursor");
  }
  EXPECT_EQ(ends, "0123456");
  EXPECT_EQ(api.ask("GET /api/v1/state/app/z?cursor=x").outcome(), "400 bad_parameter");
}

TEST_F(CollectionsApi, APageOfLargeElementsEndsEarly) {
  for (int i = 0; i < 3; ++i) run("write", {{"RPUSH", "l", std::string(200'000, 'v')}});
  EXPECT_EQ(elements("l").get<picojson::array>().size(), 2U);
}

TEST_F(CollectionsApi, APageHasOnlyTheBeginningOfAnElementAboveARow) {
  std::string large = "xx";
  while (large.size() <= limits::kHttpRedisReplyBytesMax) large += "\u20ac\u20ac";
  EXPECT_EQ(run("write", {{"RPUSH", "l", large}}).body, ":1\r\n");
  const picojson::value first = elements("l").get(0);
  EXPECT_EQ(first.get("value").to_str(), large.substr(0, 4'094)) << "it ends with a whole character";
  EXPECT_EQ(first.get("truncated_from").to_str(), std::to_string(large.size()));
  EXPECT_TRUE(run("read", {{"LINDEX", "l", "0"}}).body.ends_with(large + "\r\n"));
  EXPECT_EQ(run("write", {{"RPUSH", "l", large}, {"DEL", "l"}}).outcome(), "413 commands_too_large");
}

TEST_F(CollectionsApi, ListsAndBatchesShowTheTypeInsteadOfAValue) {
  run("write", {{"SADD", "s", "a", "b"}});
  const std::string then = "?revision=" + first_item("").get("mod_revision").to_str();
  run("write", {{"SADD", "s", "c"}});
  for (const std::string query : {"", "?keys_only=1"}) {
    EXPECT_EQ(first_item(query).get("type").to_str() + first_item(query).get("size").to_str(), "set3");
    EXPECT_FALSE(first_item(query).contains("value"));
  }
  EXPECT_EQ(first_item(then).get("size").to_str(), "2");
  const ApiAnswer past = api.ask("GET /api/v1/state/app/s" + then);
  EXPECT_EQ(past.text("size") + past.text("elements"), "2null");
  const std::string batch = R"({"then":[{"op":"get","key":"s"},{"op":"delete","key":"s"}]})";
  const picojson::value got = api.ask("POST /api/v1/state/app/batch", batch).json().get("results").get(0);
  EXPECT_EQ(got.get("type").to_str(), "set");
  EXPECT_FALSE(got.contains("value"));
}

TEST_F(CollectionsApi, AContentTypeMakesNoCollection) {
  ASSERT_EQ(api.ask("PUT /api/v1/state/app/k", "", "Content-Type: application/x-redis-hash\r\n").status, 201);
  const ApiAnswer plain = api.ask("GET /api/v1/state/app/k");
  EXPECT_EQ(plain.outcome() + plain.body + plain.header("X-Patronus-Type"), "200");
  EXPECT_TRUE(first_item("").contains("value"));
  EXPECT_FALSE(first_item("?keys_only=1").contains("type"));
}

TEST_F(CollectionsApi, AReadOfOneKeyHasTheBytesOfALongString) {
  run("write", {{"SET", "k", std::string(5'000, 'b')}, {"SETBIT", "k", "7", "1"}});
  const std::string value = "c" + std::string(4'999, 'b');
  const ApiAnswer whole = api.ask("GET /api/v1/state/app/k");
  EXPECT_EQ(whole.body, value);
  EXPECT_EQ(whole.header("Content-Type") + whole.header("X-Patronus-Type"), "application/octet-stream");
  const ApiAnswer meta = api.ask("GET /api/v1/state/app/k?meta=1");
  EXPECT_EQ(meta.text("type") + meta.text("size") + meta.text("value"), "string5000" + value);
  EXPECT_EQ(first_item("").get("size").to_str(), "5000");
  EXPECT_FALSE(first_item("").contains("value"));

  const std::string then = "GET /api/v1/state/app/k?revision=" + meta.text("mod_revision");
  EXPECT_EQ(api.ask(then).body, value);
  run("write", {{"SETRANGE", "k", std::to_string(limits::kRedisValueBytesMax - 1), "e"}});
  EXPECT_EQ(api.ask(then).outcome(), "410 compacted");
  EXPECT_FALSE(api.ask(then + "&meta=1").json().contains("value"));
  EXPECT_EQ(api.ask("GET /api/v1/state/app/k").body.size(), limits::kRedisValueBytesMax);
  EXPECT_LT(api.ask("GET /api/v1/state/app/k?meta=1").body.size(), 1'000U);
  run("write", {{"SETBIT", "k", "4294967295", "1"}});
  EXPECT_EQ(api.ask("GET /api/v1/state/app/k").outcome(), "422 value_too_large");
}

TEST_F(CollectionsApi, AFailedCommandLeavesTheOthersAlone) {
  const std::string replies = run("write", {{"SET", "k", "v"}, {"LPUSH", "k", "v"}, {"INCR", "n"}}).body;
  EXPECT_TRUE(replies.starts_with("+OK\r\n-WRONGTYPE") && replies.ends_with("\r\n:1\r\n")) << replies;
  EXPECT_EQ(run("read", {{"get", "k"}, {"PTTL", "k"}}).body, "$1\r\nv\r\n:-1\r\n");
}

TEST_F(CollectionsApi, AScanContinuesFromItsPlace) {
  run("write", {{"MSET", "a", "", "b", ""}});
  EXPECT_EQ(run("read", {{"SCAN", "0", "COUNT", "1"}}).body, "*2\r\n$2\r\n>a\r\n*1\r\n$1\r\na\r\n");
  EXPECT_EQ(run("read", {{"SCAN", ">a", "COUNT", "1"}}).body, "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nb\r\n");
}

TEST_F(CollectionsApi, ARequestWithAnUnfitCommandDoesNothing) {
  for (const Words& unfit : std::initializer_list<Words>{{"EVAL", "return 1", "0"},
                                                         {"BLPOP", "l", "0"},
                                                         {"@events", "KA"},
                                                         {"PUBLISH", "c", "m"},
                                                         {"MOVE", "k", "1"},
                                                         {"COPY", "k", "k", "DB", "1"},
                                                         {"FLUSHALL"},
                                                         {"MULTI"},
                                                         {"GET", "k"}})
    EXPECT_EQ(run("write", {{"SET", "k", "v"}, unfit}).outcome(), "422 invalid_command") << unfit[0];
  EXPECT_EQ(run("read", {{"SET", "k", "v"}}).outcome(), "422 invalid_command");
  EXPECT_EQ(run("write", std::vector<Words>(limits::kRedisUnitsMax + 1, {"INCR", "k"})).outcome(),
            "413 commands_too_large");
  for (const char* body : {"", "*", "*0\r\n", "GET k\r\n", "*1\r\n$9\r\nab\r\n", "*2\r\n$3\r\nDEL\r\n",
                           "*1\r\n$18446744073709551615\r\n\r\n", "*1\r\n$-1\r\n"})
    EXPECT_EQ(api.ask("POST /api/v1/redis/app/write", body, kResp).outcome(), "400 malformed_commands")
        << body;
  EXPECT_EQ(api.ask("POST /api/v1/redis/app/write", "{}").status, 415);
  EXPECT_EQ(run("read", {{"DBSIZE"}}).body, ":0\r\n");
}

}  // namespace
}  // namespace patronus::api::collections_api_test
