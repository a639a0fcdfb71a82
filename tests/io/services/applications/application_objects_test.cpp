// The routes that add, change, show and remove applications.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "io/base/json/printable_key.h"
#include "tests/core/state/redis_units.h"
#include "tests/io/services/callers.h"

namespace patronus::api::application_objects_test {
namespace {

using test::ApiAnswer;
using test::parsed_json;

class ApplicationObjects : public ::testing::Test {
 protected:
  ApiAnswer add(const std::string& body) { return api_.ask("POST /api/v1/applications", body); }
  ApiAnswer set(const std::string& name, const std::string& body, const std::string& headers = {}) {
    return api_.ask("PUT /api/v1/applications/" + name, body, headers);
  }
  picojson::value show(const std::string& name) {
    return api_.ask("GET /api/v1/applications/" + name).json();
  }
  static std::string bearer(const ApiAnswer& made) {
    return "Authorization: Bearer " + made.text("token") + "\r\n";
  }
  ApiAnswer add_token(const std::string& name, const std::string& fields) {
    return api_.ask("POST /api/v1/tokens", R"({"name":")" + name + R"(",)" + fields + "}");
  }
  int put_key(const std::string& ns, const std::string& headers = {}, size_t bytes = 1) {
    return api_.ask("PUT /api/v1/state/" + ns + "/k", std::string(bytes, 'x'), headers).status;
  }
  std::string names(const std::string& headers = {}) {
    std::string all;
    for (std::string cursor; cursor != "null";) {
      const ApiAnswer page = api_.ask("GET /api/v1/applications?limit=2&cursor=" + cursor, "", headers);
      const picojson::value body = page.json();
      for (const picojson::value& item : body.get("items").get<picojson::array>())
        all += item.get("name").to_str() + (item.get("adopted").get<bool>() ? " " : "? ");
      cursor = page.text("cursor");
    }
    return all;
  }
  // Changes one field as patronusctl does: it sends back what it has read.
  void change_namespace(const std::string& ns, const std::string& field, const std::string& value) {
    picojson::object body = api_.ask("GET /api/v1/namespaces/" + ns).json().get<picojson::object>();
    body[field] = parsed_json("[" + value + "]").get(0);
    ASSERT_LT(api_.ask("PUT /api/v1/namespaces/" + ns, picojson::value(body).serialize()).status, 300);
  }
  std::string in_effect(const std::string& ns) {
    const ApiAnswer response = api_.ask("GET /api/v1/namespaces/" + ns);
    return response.text("eviction") + " " + response.text("history_bytes") +
           (response.text("private") == "true" ? " private" : "") +
           (response.text("shares_quota") == "true" ? " shared" : "");
  }

  test::ApiNode api_;
};

TEST_F(ApplicationObjects, ItsTokenOpensItsNamespacesAndNothingElse) {
  const std::string shop = bearer(add(R"({"name":"shop","redis":true,"etcd":true})"));
  const std::string plain = bearer(add(R"({"name":"plain"})"));
  for (const char* ns : {"shop", "shop-15", "shop.etcd"}) {
    EXPECT_EQ(put_key(ns, shop), 201) << ns;
    EXPECT_EQ(put_key(ns, plain), 403) << ns;
  }
  EXPECT_EQ(put_key("plain", plain), 201);
  EXPECT_EQ(put_key("plain-1", plain), 403);
  EXPECT_EQ(names(), "plain shop ");
  EXPECT_EQ(names(plain), "plain ");
  for (const char* path : {"shop", "shop/keys", "unknown"})
    EXPECT_EQ(api_.ask(std::string("GET /api/v1/applications/") + path, "", plain).status, 403) << path;
  const ApiAnswer own = api_.ask("GET /api/v1/applications/shop", "", shop);
  EXPECT_EQ(own.json().get("usage").get("keys").to_str(), "3");
  EXPECT_FALSE(own.json().contains("tokens"));
  EXPECT_EQ(api_.ask("GET /api/v1/namespaces").json().get("items").get<picojson::array>().size(), 4U);
}

TEST_F(ApplicationObjects, ANameMustBeValidAndUnused) {
  ASSERT_EQ(add(R"({"name":"shop","redis":true})").status, 201);
  add_token("old", R"("role":"operator","redis_namespace":"old")");
  add_token("named", R"("role":"viewer","namespaces":["named"])");
  put_key("full-3");
  const std::vector<std::pair<std::string, std::string>> refused{{"shop", "409 exists"},
                                                                 {"old", "409 exists"},
                                                                 {"shop-2", "409 name_overlaps"},
                                                                 {"old-15", "409 name_overlaps"},
                                                                 {"named", "409 namespace_in_use"},
                                                                 {"full", "409 namespace_in_use"}};
  for (const auto& [name, outcome] : refused)
    EXPECT_EQ(add(R"({"redis":true,"name":")" + name + "\"}").outcome(), outcome) << name;
  for (const std::string& name :
       std::vector<std::string>{"redis", "redis-1", "etcd", "_x", "..", "a b", "-a", std::string(59, 'n')})
    EXPECT_EQ(add(R"({"name":")" + name + "\"}").status, 422) << name;
  EXPECT_EQ(add(R"({"redis":true,"etcd":true,"name":")" + std::string(58, 'n') + "\"}").status, 201);
  EXPECT_EQ(add(R"({"name":"full","redis":true,"take_over":true})").status, 201);
  EXPECT_EQ(show("full").get("usage").get("keys").to_str(), "1");
  ASSERT_EQ(add(R"({"name":"lone-1"})").status, 201);
  EXPECT_EQ(add_token("t", R"("role":"viewer","redis_namespace":"lone")").outcome(), "409 name_overlaps");
}

TEST_F(ApplicationObjects, TokensAppearAsAnApplicationAndAdoptingChangesNoSettingsOrKeys) {
  const std::string old = bearer(add_token("prod", R"("role":"operator","redis_namespace":"old")"));
  add_token("k", R"("role":"operator","etcd_namespace":"k8s")");
  add_token("unlimited", R"("role":"operator")");
  add(R"({"name":"new"})");
  api_.ask("PUT /api/v1/namespaces/old", R"({"quota_bytes":5000,"eviction":"expiring"})");
  ASSERT_EQ(put_key("old-1", old), 201);
  EXPECT_EQ(names(), "k8s? new old? ");
  EXPECT_EQ(set("old", "{}").outcome(), "409 not_adopted");
  EXPECT_EQ(api_.ask("DELETE /api/v1/applications/old").outcome(), "409 not_adopted");
  const std::string revision = api_.ask("GET /api/v1/state/old-1/k").header("ETag");
  for (int i = 0; i < 2; ++i) ASSERT_EQ(api_.ask("POST /api/v1/applications/old/adopt").status, 200);
  ASSERT_EQ(set("old", R"({"quota_bytes":1000,"eviction":"oldest"})").status, 200);
  EXPECT_EQ(api_.ask("GET /api/v1/state/old-1/k", "", old).header("ETag"), revision);
  EXPECT_EQ(in_effect("old"), "expiring null private");
  EXPECT_EQ(in_effect("old-1"), "oldest null private shared");
  EXPECT_EQ(put_key("old", old, 3'000), 201);
  EXPECT_EQ(put_key("old-2", old, 3'000), 507);
  EXPECT_EQ(api_.ask("POST /api/v1/applications/old/rotate").text("user"), "prod");
}

TEST_F(ApplicationObjects, ANamespaceFollowsItsApplicationInWhatNobodyHasSetForIt) {
  add(R"({"name":"c","redis":true,"quota_bytes":9000,"eviction":"oldest","history_bytes":0})");
  change_namespace("c", "grants", R"([{"user":"u","access":"read"}])");
  change_namespace("c-1", "eviction", R"("none")");
  change_namespace("c-2", "quota_bytes", "100");
  change_namespace("c-3", "quota_bytes", "100");
  change_namespace("c-3", "quota_bytes", "null");
  api_.ask("PUT /api/v1/namespaces/c-4", R"({"history_bytes":700})");
  ASSERT_EQ(set("c", R"({"quota_bytes":9000,"eviction":"expiring","history_bytes":500})").status, 200);
  EXPECT_EQ(in_effect("c"), "expiring 500 private shared");
  EXPECT_EQ(in_effect("c-1"), "none 500 private shared");
  EXPECT_EQ(in_effect("c-2"), "oldest 500 private");
  EXPECT_EQ(in_effect("c-3"), "expiring 500 private shared");
  EXPECT_EQ(in_effect("c-4"), "expiring 700 private shared");
}

TEST_F(ApplicationObjects, AChangeObeysItsConditionAndKeepsTheProtocols) {
  const std::string first = bearer(add(R"({"name":"wiki"})"));
  const ApiAnswer read = api_.ask("GET /api/v1/applications/wiki");
  const std::string condition = "If-Match: " + read.header("ETag") + "\r\n";
  EXPECT_EQ(set("wiki", read.body, condition).status, 200);
  EXPECT_EQ(set("wiki", read.body, condition).status, 412);
  EXPECT_EQ(set("wiki", R"({"redis":true})").status, 200);
  EXPECT_EQ(set("wiki", R"({"redis":false})").status, 422);
  EXPECT_EQ(set("wiki", R"({"history_bytes":100000000})").status, 422);
  EXPECT_EQ(set("nothing", "{}").status, 404);
  EXPECT_EQ(put_key("wiki-1", first), 403);
  const std::string second =
      bearer(api_.ask("POST /api/v1/applications/wiki/rotate", R"({"overlap_seconds":0})"));
  EXPECT_EQ(put_key("wiki-1", second), 201);
  EXPECT_EQ(put_key("wiki", first), 401);
  add(R"({"name":"k8s","etcd":true})");
  EXPECT_EQ(set("k8s", R"({"redis":true})").status, 422);
}

TEST_F(ApplicationObjects, ARotationSaysWhichTokensEndAndWhichGrantsAreLost) {
  const ApiAnswer first = add(R"({"name":"shop","redis":true})");
  add_token("helper", R"("role":"admin","namespaces":["shop-1"])");
  add_token("monitor", R"("role":"viewer","redis_namespace":"shop")");
  api_.ask("PUT /api/v1/namespaces/other",
           R"({"grants":[{"access":"read","token":")" + first.text("token_id") + "\"}]}");
  const ApiAnswer second = api_.ask("POST /api/v1/applications/shop/rotate");
  const picojson::value body = second.json();
  ASSERT_EQ(body.get("replaced").get<picojson::array>().size(), 1U);
  EXPECT_EQ(body.get("replaced").get(0).get("id").to_str(), first.text("token_id"));
  EXPECT_EQ(body.get("lost_grants"), parsed_json(R"(["other"])"));
  EXPECT_EQ(put_key("shop", bearer(first)), 201);
  EXPECT_EQ(put_key("shop", bearer(second)), 200);
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(
        api_.ask("DELETE /api/v1/applications/shop", "", "Idempotency-Key: once\r\n").text("deleted_keys"),
        "1");
  EXPECT_EQ(put_key("shop", bearer(second)), 401);
  EXPECT_EQ(names(), "");
}

TEST_F(ApplicationObjects, TheSurveyFindsLargeKeysAndLongQueuesAndNamesThemOnlyToReaders) {
  add(R"({"name":"shop","redis":true})");
  for (int part = 0; part < 3; ++part) {
    std::string many = "MSET";
    for (int i = 0; i < 8'000; ++i) many += " k" + std::to_string(part * 8'000 + i) + " v";
    ASSERT_EQ(api_.node.write(RedisOp{"shop", false, 2, {test::unit_of(many)}}).value().outcome,
              Outcome::kOk);
  }
  for (const std::string& text : {"SET z\x01 " + std::string(5'000, 'v'), std::string("RPUSH short a"),
                                  std::string("ZADD long 1 a 2 b")})
    ASSERT_EQ(api_.node.write(RedisOp{"shop", false, 2, {test::unit_of(text)}}).value().outcome,
              Outcome::kOk);
  const picojson::value found = api_.ask("GET /api/v1/applications/shop/keys").json();
  EXPECT_EQ(found.get("examined").to_str(), "24003");
  EXPECT_EQ(found.get("largest").get(0).get("key").to_str(), "z\\x01");
  EXPECT_EQ(found.get("largest").get<picojson::array>().size(), 20U);
  EXPECT_EQ(
      found.get("queues").get(0).get("key").to_str() + found.get("queues").get(1).get("length").to_str(),
      "long1");
  const std::string viewer = test::Callers(api_, {}).user(sim::model::Rank::kOperator).headers();
  const picojson::value hidden = api_.ask("GET /api/v1/applications/shop/keys", "", viewer).json();
  EXPECT_EQ(hidden.get("largest").get(0).get("bytes"), found.get("largest").get(0).get("bytes"));
  for (const char* list : {"largest", "queues"})
    EXPECT_TRUE(hidden.get(list).get(0).get("key").is<picojson::null>());
}

TEST(PrintableKey, KeepsTextAndEscapesEverythingElse) {
  EXPECT_EQ(printable_key("é\\\n\xff"), "é\\x5c\\x0a\\xff");
  EXPECT_EQ(printable_key(std::string(129, 'k')), std::string(128, 'k') + "...");
}

}  // namespace
}  // namespace patronus::api::application_objects_test
