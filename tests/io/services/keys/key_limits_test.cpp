// Requests about keys that are wrong or too large. What is just within a limit passes. What is just above it
// is refused with the documented status and code, and changes nothing.
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "io/contract/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::key_limits_test {
namespace {

using Texts = std::initializer_list<std::string>;

class KeyLimits : public ::testing::Test {
 protected:
  KeyLimits() { EXPECT_EQ(ask("PUT", "/k", "value"), "201"); }

  // `target` follows the namespace in the path.
  std::string ask(const std::string& method, const std::string& target, const std::string& body = {},
                  const std::string& headers = {}) {
    const Store& store = (*api_.node).store();
    const auto state = [&] { return std::pair(store.keys(), store.bytes()); };
    const auto before = state();
    last_ = api_.ask(method + " /api/v1/state/app" + target, body, headers);
    EXPECT_TRUE(last_.status < 400 || state() == before) << target;
    return last_.outcome();
  }
  void expect_gets(const char* outcome, Texts targets) {
    for (const std::string& target : targets) EXPECT_EQ(ask("GET", target), outcome) << target;
  }
  std::string batch(const std::string& body, const std::string& headers = {}) {
    return ask("POST", "/batch", body, headers);
  }
  static std::string then(const std::string& steps) { return R"({"then":[)" + steps + "]}"; }
  static std::string compare(const std::string& fields) {
    return R"({"then":[],"compare":[{"key":"k",)" + fields + "}]}";
  }

  test::ApiNode api_;
  test::ApiAnswer last_;
};

TEST_F(KeyLimits, Parameters) {
  expect_gets("400 bad_parameter", {"/k?meta=2", "/k?meta=1&meta=1", "/k?consistency=fresh",
                                    "/k?min_revision=", "/k?min_revision=-1", "/k?min_revision=x", "?limit=0",
                                    "?limit=1001", "?limit=1x", "?cursor=", "?cursor=%21", "?keys_only=2",
                                    "/watch?from_revision=0", "/watch?prefix=a&prefix=b"});
  expect_gets("200", {"?limit=1000", "?limit=1&&", "?keys_only=yes", "?prefix="});
  EXPECT_EQ(ask("GET", "/watch", "", "Last-Event-ID: x\r\n"), "400 bad_parameter");
  for (const std::string& wrong : Texts{"0", "-1", "1.5", "", std::to_string(limits::kKeyTtlSecondsMax + 1)})
    EXPECT_EQ(ask("PUT", "/k?ttl_seconds=" + wrong, "x"), "400 bad_parameter") << wrong;
  EXPECT_EQ(ask("PUT", "/k?ttl_seconds=" + std::to_string(limits::kKeyTtlSecondsMax), "x"), "200");
  expect_gets("400 unknown_parameter", {"/k?prefix=a", "?ttl_seconds=1", "/watch?limit=1"});
  for (const char* method : {"PUT", "DELETE"})
    EXPECT_EQ(ask(method, "/k?consistency=stale"), "400 unknown_parameter");
  EXPECT_EQ(ask("POST", "/batch?ttl_seconds=1", then("")), "400 unknown_parameter");
}

TEST_F(KeyLimits, NamesOfKeysAndNamespaces) {
  const std::string longest(limits::kWideKeyBytesMax, 'k');
  expect_gets("404 key_not_found", {"/" + longest, "/%20"});
  expect_gets("422 invalid_key", {"/" + longest + "k"});
  for (const char* key : {"/%01", "/a%7f"}) EXPECT_EQ(ask("PUT", key, "x"), "201") << key;
  expect_gets("400 bad_target",
              {"/%00", "/%", "/%g0", "/%ff", "//k", "/k/", "/.", "/%2e.", "/k#x", "?prefix=%c3", "?%zz=1"});
  expect_gets("404 no_such_path", {"/k/k"});
  for (const auto& [method, target] :
       {std::pair{"POST", "/k"}, {"PATCH", "/k"}, {"POST", ""}, {"DELETE", ""}}) {
    EXPECT_EQ(ask(method, target), "405 method_not_allowed");
    EXPECT_TRUE(last_.header("Allow").starts_with("GET, HEAD")) << last_.head;
  }
  const std::string rest_of_name(limits::kNamespaceBytesMax - 3, 'n');
  expect_gets("200", {rest_of_name});
  expect_gets("422 invalid_namespace", {rest_of_name + "n", "~b"});
  for (const std::string& target : Texts{"", "/x"})
    EXPECT_EQ(api_.ask("GET /api/v1/state/_tokens" + target).outcome(), "403 system_namespace");
  EXPECT_EQ(api_.ask("GET /api/v1/state/_tokens/watch").outcome(), "400 bad_parameter");
}

TEST_F(KeyLimits, Headers) {
  for (const std::string& wrong :
       Texts{"text/", "text/plain; x", "a/" + std::string(limits::kContentTypeBytesMax - 1, 't')})
    EXPECT_EQ(ask("PUT", "/k", "x", "Content-Type: " + wrong + "\r\n"), "422 invalid_content_type") << wrong;
  const std::string longest(limits::kIdempotencyKeyBytesMax, 'i');
  for (const std::string& wrong : Texts{"", "a b", "ü", "a\r\nIdempotency-Key: a", longest + "i"})
    EXPECT_EQ(ask("PUT", "/k", "x", "Idempotency-Key: " + wrong + "\r\n"), "400 bad_header") << wrong;
  EXPECT_EQ(ask("PUT", "/k", "x", "Idempotency-Key: " + longest + "\r\n"), "200");
  for (const char* wrong : {"If-None-Match: 1x\r\n", "If-Match: \"1\r\n"})
    EXPECT_EQ(ask("GET", "/k", "", wrong), "400 bad_header") << wrong;
  EXPECT_EQ(batch(then(""), "If-Match: \"1\"\r\n"), "400 bad_header");
  for (const char* wrong :
       {"Content-Type: text/plain\r\n", "Content-Type: application/json; charset=latin1\r\n",
        "X-Not-Content-Type: keeps the fixture from adding one\r\n"})
    EXPECT_EQ(batch(then(""), wrong), "415 unsupported_media_type") << wrong;
}

TEST_F(KeyLimits, Batches) {
  EXPECT_EQ(batch(R"({"then":[)"), "400 malformed_json");
  const auto put = [](const std::string& fields) { return then(R"({"op":"put","key":"k")" + fields + "}"); };
  for (const std::string& wrong : Texts{
           "{}", "[]", R"({"then":{}})", R"({"then":[],"than":[]})", R"({"then":[],"else":1})", then("5"),
           then(R"({"op":"get"})"), then(R"({"key":"k"})"), then(R"({"op":"get","key":"k","value":"x"})"),
           then(R"({"op":"put","key":5,"value":"x"})"), put(""), put(R"(,"value":5)"),
           compare(R"("target":"exists","op":"=","value":1)"),
           compare(R"("target":"version","op":"=","value":"1")"), compare(R"("target":"version","op":"=")")})
    EXPECT_EQ(batch(wrong), "400 malformed_batch") << wrong;
  for (const std::string& wrong :
       Texts{then(R"({"op":"mix","key":"k"})"), then(R"({"op":"get","key":""})"),
             then(R"({"op":"get","key_base64":"a"})"), put(R"(,"value":"x","value_base64":"eA==")"),
             put(R"(,"value_base64":"eA")"), put(R"(,"value":"x","ttl_seconds":0)"),
             put(R"(,"value":"x","content_type":"")"), put(R"(,"value":"x","content_type":"text")"),
             compare(R"("target":"size","op":"=","value":1)"),
             compare(R"("target":"version","op":"==","value":1)"),
             compare(R"("target":"version","op":"=","value":-1)")})
    EXPECT_EQ(batch(wrong), "422 invalid_batch") << wrong;
  const std::string get = R"({"op":"get","key":"-"})";
  std::string steps = get;
  for (size_t i = 1; i < limits::kBatchOpsMax; ++i) steps += "," + get;
  EXPECT_EQ(batch(then(steps)), "200");
  EXPECT_EQ(batch(then(steps + "," + get)), "422 invalid_batch");
  const std::string unmet =
      R"({"compare":[{"key":"k","target":"exists","op":"=","value":false}],"then":[],"else":)";
  EXPECT_EQ(batch(unmet + "null}"), "409 compare_failed") << "null is as good as missing";
  EXPECT_EQ(batch(unmet + "[]}"), "200");
}

TEST_F(KeyLimits, TheLargestValuesAndBatches) {
  const std::string largest(limits::kWideValueBytesMax, 'v');
  EXPECT_EQ(ask("PUT", "/k", largest), "200");
  EXPECT_EQ(ask("PUT", "/k", largest + "v"), "413 value_too_large");
  const auto put = [](const std::string& key, const std::string& value) {
    return R"({"op":"put","content_type":"a/b","key":")" + key + R"(","value":")" + value + "\"}";
  };
  // The two keys and content types count too, and so do both branches.
  const std::string rest(limits::kBatchBytesMax - largest.size() - 8, 'w');
  EXPECT_EQ(batch(then(put("a", largest) + "," + put("b", rest))), "200");
  EXPECT_EQ(batch(R"({"then":[)" + put("a", largest) + R"(],"else":[)" + put("b", rest + "w") + "]}"),
            "413 batch_too_large");
  for (const auto& [key, value] : {std::pair{"/k", &largest}, {"/a", &largest}, {"/b", &rest}})
    EXPECT_TRUE(ask("GET", key) == "200" && last_.body == *value) << key;

  EXPECT_EQ(ask("GET", ""), "200");
  EXPECT_NE(last_.body.rfind(R"("cursor":")"), std::string::npos) << "they don't fit on one page";
  const std::string get = R"({"op":"get","key":"a"})";
  EXPECT_EQ(batch(then(get + R"(,{"op":"get","key":"b"})")), "200");
  EXPECT_EQ(batch(then(get + R"(,{"op":"get","key":"k"})")), "422 batch_result_too_large");
  EXPECT_EQ(batch(then(get), "Idempotency-Key: i\r\n"), "422 batch_result_too_large")
      << "too large to be stored";
}

}  // namespace
}  // namespace patronus::api::key_limits_test
