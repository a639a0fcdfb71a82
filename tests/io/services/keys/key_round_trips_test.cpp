// Names, values and content types of keys come back unchanged, in whichever way a client has written them.
#include <gtest/gtest.h>

#include <cctype>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "io/base/json/base64.h"
#include "io/contract/limits.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/store_copies.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::key_round_trips_test {
namespace {

using namespace std::string_literals;

// Clients choose which bytes they escape, and the case of the digits.
std::string escaped(const std::string& text, std::string_view plain, std::string_view digits) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = !plain.empty() && (std::isalnum(byte) != 0 || plain.contains(c));
    out += is_plain ? std::string{c} : std::string{'%', digits[byte / 16], digits[byte % 16]};
  }
  return out;
}
constexpr std::string_view kUpper = "0123456789ABCDEF";
constexpr std::string_view kLower = "0123456789abcdef";

std::string in_json(const std::string& text) { return picojson::value(text).serialize(); }

class KeyRoundTrips : public ::testing::Test {
 protected:
  // `target` follows the namespace in the path.
  test::ApiAnswer ask(const std::string& method, const std::string& target, const std::string& body = {},
                      const std::string& headers = {}) {
    return api_.ask(method + " /api/v1/state/app" + target, body, headers);
  }
  // Returns the step's result.
  picojson::value batch(const std::string& step) {
    return ask("POST", "/batch", R"({"then":[)" + step + "]}").json().get("results").get(0);
  }
  std::string first_listed(const std::string& query) {
    return ask("GET", "?" + query).json().get("items").get(0).get("key").to_str();
  }

  test::ApiNode api_;
};

TEST_F(KeyRoundTrips, NamesThatNeedEscapesOrLookLikePaths) {
  const std::set<std::string> names{"a",
                                    "aa",
                                    "A",
                                    "a b",
                                    "a+b",
                                    "a b+c d",
                                    "a/b",
                                    "a%2Fb",
                                    "b?x=1&y=2#z",
                                    "batch",
                                    "watch",
                                    "ü",
                                    "日本/😀",
                                    "\"\\'",
                                    "~;,:@!$*()=",
                                    "...",
                                    std::string(limits::kWideKeyBytesMax / 2, 'k')};
  for (const std::string& name : names)
    EXPECT_EQ(ask("PUT", "/" + escaped(name, "-_.~+:@!$&'()*,;=", kUpper), name).text("key"), name);
  std::string cursor;
  for (const std::string& name : names) {
    EXPECT_EQ(ask("GET", "/" + escaped(name, "", kLower)).body, name);
    EXPECT_EQ(first_listed("prefix=" + escaped(name, "-_.~:@!$'()*,;/?=", kLower)), name);
    EXPECT_EQ(batch(R"({"op":"get","key":)" + in_json(name) + "}").get("value").to_str(), name);
    const test::ApiAnswer page = ask("GET", "?limit=1" + cursor);
    EXPECT_EQ(page.json().get("items").get(0).get("key").to_str(), name);
    cursor = "&cursor=" + page.text("cursor");
  }
  EXPECT_EQ(cursor, "&cursor=null");
  EXPECT_EQ(first_listed("prefix=%61+b"), "a b") << "a plus is a space in a query, but not in a path";
}

TEST_F(KeyRoundTrips, ValuesAsTextOrInBase64) {
  std::string all_bytes;
  for (int byte = 0; byte < 256; ++byte) all_bytes += static_cast<char>(byte);
  const std::string odd_text = "t\"\\/\r\n\t\x01\x7f </script> ü 日本 😀 \0."s;
  const auto base64 = [](const std::string& bytes) { return json::base64_encode(bytes); };
  // A field of a batch, the value, and the default content type.
  const std::tuple<std::string, std::string, const char*> cases[] = {
      {R"("value":)" + in_json(odd_text), odd_text, "text/plain; charset=utf-8"},
      {R"("value_base64":)" + in_json(base64(odd_text)), odd_text, "application/octet-stream"},
      {R"("value_base64":)" + in_json(base64(all_bytes)), all_bytes, "application/octet-stream"},
      {R"("value_base64":"")", "", "application/octet-stream"}};
  for (const auto& [field, value, type] : cases) {
    (void)batch(R"({"op":"put","key":"k",)" + field + "}");
    const test::ApiAnswer read = ask("GET", "/k");
    EXPECT_EQ(read.body, value);
    EXPECT_EQ(read.header("Content-Type"), type);
    const bool is_text = value != all_bytes;
    EXPECT_EQ(ask("GET", "/k?meta").text(is_text ? "value" : "value_base64"),
              is_text ? value : base64(value));
    const std::string compare =
        R"({"then":[],"compare":[{"key":"k","target":"value","op":"=",)" + field + "}]}";
    EXPECT_EQ(ask("POST", "/batch", compare).status, 200) << field;
  }
}

TEST_F(KeyRoundTrips, ContentTypes) {
  for (const std::string& type : {R"(text/html; charset="utf-8")"s, "Application/X.y;a=1; b=2"s,
                                  "a/" + std::string(limits::kContentTypeBytesMax - 2, 't')}) {
    (void)ask("PUT", "/a", "x", "Content-Type: " + type + "\r\n");
    (void)batch(R"({"op":"put","key":"b","value":"x","content_type":)" + in_json(type) + "}");
    for (const char* key : {"/a", "/b"}) EXPECT_EQ(ask("GET", key).header("Content-Type"), type);
  }
  for (const std::string type : {"application/json; charset=UTF-8", "Application/JSON;charset=\"utf-8\""})
    EXPECT_EQ(ask("POST", "/batch", R"({"then":[]})", "Content-Type: " + type + "\r\n").status, 200) << type;
}

TEST_F(KeyRoundTrips, TheETagServesInConditions) {
  const std::string tag = ask("PUT", "/k", "x").header("ETag");
  const std::pair<std::string, int> cases[] = {{"If-None-Match: \"1\", W/" + tag, 304},
                                               {"If-None-Match: \"1\"", 200},
                                               {"If-Match: \"1\", W/" + tag, 412},
                                               {"If-Match: " + tag, 200},
                                               {"If-Match: *", 200}};
  for (const auto& [header, status] : cases) {
    for (const auto& [method, query] : {std::pair{"GET", ""s}, {"HEAD", ""}, {"HEAD", "?meta=1"}}) {
      const test::ApiAnswer read = ask(method, "/k" + query, "", header + "\r\n");
      EXPECT_EQ(read.status, status) << method << " " << header;
      EXPECT_TRUE(status == 412 || read.header("ETag") == tag) << read.head;
      EXPECT_EQ(ask(method, "/none" + query, "", header + "\r\n").status, 404);
    }
  }
  const std::string unquoted = "If-Match: " + tag.substr(1, tag.size() - 2) + "\r\n";
  EXPECT_EQ(ask("PUT", "/k", "y", unquoted).outcome(), "200");
  EXPECT_EQ(ask("PUT", "/k", "z", unquoted).outcome(), "412 precondition_failed");
}

TEST_F(KeyRoundTrips, ABatchNamesTheFirstComparisonThatFails) {
  const std::string exists = R"({"key":"k","target":"exists","op":"=","value":)";
  const std::string body =
      ask("POST", "/batch",
          R"({"then":[],"compare":[)" + exists + "false}," + exists + "true}," + exists + "true}]}")
          .body;
  EXPECT_NE(body.find(R"("compare[1]")"), std::string::npos) << body;
}

TEST_F(KeyRoundTrips, NamespacesThatBeginAlikeAreSeparate) {
  const std::string longest(limits::kNamespaceBytesMax - 3, 'n');
  const std::string others[] = {"-", "_.", longest.substr(1)};
  for (const std::string& rest : others) (void)ask("PUT", rest + "/k", rest);
  for (const std::string& rest : {""s, longest}) {
    EXPECT_EQ(ask("PUT", rest + "/k", "x").status, 201);
    EXPECT_EQ(ask("POST", rest + "/batch", R"({"then":[{"op":"delete_prefix","key":""}]})").status, 200);
  }
  for (const std::string& rest : others) EXPECT_EQ(ask("GET", rest + "/k").body, rest);
}

TEST_F(KeyRoundTrips, AnUploadThatBreaksOffLeavesNothing) {
  const ConnId conn = api_.send("GET /health/live");
  (void)api_.answer(conn);
  const size_t before = api_.table().held_bytes();
  api_.receive(conn, "PUT /api/v1/state/app/k HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer " + api_.token +
                         "\r\nContent-Length: 500\r\n\r\n" + std::string(250, 'x'));
  api_.work();
  EXPECT_GT(api_.table().held_bytes(), before);
  api_.disconnect(conn);
  EXPECT_EQ(api_.table().held_bytes(), before);
  EXPECT_EQ(ask("GET", "/k").status, 404);
}

TEST_F(KeyRoundTrips, ARestoreBringsBackTheLifetimesOfTheSnapshot) {
  api_.node.pass(std::chrono::milliseconds(100));  // in a cluster's first millisecond, keys get one more
  (void)ask("PUT", "/lasting", "x");
  (void)ask("PUT", "/brief?ttl_seconds=30", "x");
  const std::string snapshot = test::snapshot_of((*api_.node).store());
  const auto restore = [&](const std::string& id) {
    RestoreSource source(true, limits::kStagedPieceRowsMax, {.version = protocol::kNewest});
    EXPECT_TRUE(source.feed(snapshot).ok() && source.finish().ok());
    const SnapshotContent content = source.content();
    EXPECT_EQ(content.keys, 2U);
    for (const RestoreOp& op : std::initializer_list<RestoreOp>{
             BeginRestoreOp{id, content.snapshot.index, content.snapshot.hash, content.cluster, content.rows},
             StageRowsOp{id, 1, Blob(source.take().value().rows)},
             FinishRestoreOp{id, content.rows, content.rows_hash, false}})
      EXPECT_EQ(api_.node.write(op).value().outcome, Outcome::kOk);
  };
  const auto ttl = [&](const std::string& key) { return ask("GET", key + "?meta=1").text("ttl_seconds"); };
  // The values stay the same.
  (void)ask("PUT", "/lasting?ttl_seconds=30", "x");
  const std::string revision = ask("PUT", "/brief", "x").text("mod_revision");
  restore("first");
  EXPECT_EQ(ttl("/lasting"), "null");
  EXPECT_EQ(ttl("/brief"), "30");
  EXPECT_EQ(ask("GET", "/watch?from_revision=" + revision).outcome(), "410 compacted");
  const test::MutantGuard mutant("kRestoreExpiring");
  restore("second");
  EXPECT_EQ(ttl("/brief"), "null");
}

}  // namespace
}  // namespace patronus::api::key_round_trips_test
