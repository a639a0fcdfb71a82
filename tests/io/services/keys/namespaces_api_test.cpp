// The routes for namespaces, groups and the cluster's quota, and what status and metrics say about
// namespaces.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "io/contract/limits.h"
#include "io/services/cluster/members/capacity.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::namespaces_api_test {
namespace {

using limits::kMiB;
using test::ApiAnswer;
using test::parsed_json;

class NamespacesApi : public ::testing::Test {
 protected:
  ApiAnswer set(const std::string& name, const std::string& body, const std::string& headers = {}) {
    return api_.ask("PUT /api/v1/namespaces/" + name, body, headers);
  }
  ApiAnswer set_quota(const std::string& value) {
    return api_.ask("PATCH /api/v1/cluster/config", R"({"quota_bytes":)" + value + "}");
  }
  void put_key(const std::string& ns, size_t bytes = 1) {
    ASSERT_EQ(api_.ask("PUT /api/v1/state/" + ns + "/k", std::string(bytes, 'x')).status, 201);
  }
  // Returns the header of the user's requests.
  std::string add_user(const std::string& id, UserRole role) {
    api_.write(CreateUserOp{id, id + "@example.org", id, role, test::ApiNode::hashed(kPassword), false});
    api_.write(OpenSessionOp{"s-" + id, id, 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
    return "Authorization: Bearer " + api_.token_of(id, "s-" + id, "admin") + "\r\n";
  }
  // Stores the same value under the names n0, n1 and so on.
  void store_many(std::string_view ns, size_t count, const std::string& value) {
    BatchOp op{std::string(ns), {}, {}, {}};
    for (size_t i = 0; i < count; ++i) {
      op.then.push_back({StepKind::kPut, "n" + std::to_string(i), Blob(value), ""});
      if (op.then.size() < limits::kBatchOpsMax && i + 1 < count) continue;
      ASSERT_EQ(api_.node.write(op).value().outcome, Outcome::kOk);
      op.then.clear();
    }
  }
  // The names in all pages, each followed by a blank.
  std::string names_in(const std::string& list, const std::string& headers = {}) {
    std::string names;
    for (std::string cursor; cursor != "null";) {
      const ApiAnswer page = api_.ask("GET /api/v1/" + list + "?limit=2&cursor=" + cursor, "", headers);
      const picojson::value body = page.json();
      for (const picojson::value& item : body.get("items").get<picojson::array>())
        names += item.get("name").to_str() + " ";
      cursor = page.text("cursor");
    }
    return names;
  }
  std::string status_field(const std::string& name) {
    return api_.ask("GET /api/v1/cluster/status").json().get(name).serialize();
  }
  static std::string error_of(const ApiAnswer& response) {
    if (response.status != 422) return response.outcome();
    const picojson::value first = response.json().get("errors").get(0);
    return first.get("field").to_str() + " " + first.get("reason").to_str();
  }

  static constexpr const char* kPassword = "correct horse battery";
  test::ApiNode api_;
};

TEST_F(NamespacesApi, AResponseCanBeSentBackAndMissingFieldsGetTheirDefaults) {
  put_key("shop");
  api_.ask("PUT /api/v1/groups/team", R"({"users":[]})");
  const ApiAnswer unset = api_.ask("GET /api/v1/namespaces/shop");
  EXPECT_EQ(unset.header("ETag"), "\"0\"");
  const std::string settings =
      R"({"quota_bytes":9000,"history_bytes":0,"eviction":"expiring","private":true,)"
      R"("grants":[{"group":"team","access":"write"},{"user":"u","access":"read"}]})";
  const ApiAnswer created = set("shop", settings, "If-Match: \"0\"\r\n");
  ASSERT_EQ(created.status, 201) << created.body;
  const picojson::value sent = parsed_json(settings);
  const ApiAnswer read = api_.ask("GET /api/v1/namespaces/shop");
  for (const auto& [name, value] : sent.get<picojson::object>())
    EXPECT_EQ(read.json().get(name), value) << name;
  EXPECT_EQ(read.json().get("usage").get("keys").to_str(), "1");
  EXPECT_EQ(read.header("ETag"), created.header("ETag"));

  const ApiAnswer late = set("shop", unset.body, "If-Match: \"0\"\r\n");
  EXPECT_EQ(late.outcome(), "412 precondition_failed");
  EXPECT_EQ(late.header("ETag"), read.header("ETag"));
  EXPECT_EQ(set("shop", read.body, "If-Match: " + read.header("ETag") + "\r\n").status, 200);
  EXPECT_EQ(set("shop", "{}").status, 200);
  EXPECT_EQ((*api_.node).store().registry().settings("shop"), NamespaceSettings{.is_private = true});
}

TEST_F(NamespacesApi, ARepeatedWriteGetsItsFirstResponse) {
  put_key("shop");
  int key = 0;
  for (const auto& [line, body, status] : {std::tuple("PUT /api/v1/namespaces/shop", "{}", 201),
                                           {"POST /api/v1/namespaces/shop/clear", "", 200},
                                           {"DELETE /api/v1/namespaces/shop", "", 204},
                                           {"POST /api/v1/groups", R"({"name":"g"})", 201},
                                           {"DELETE /api/v1/groups/g", "", 204}}) {
    const std::string header = "Idempotency-Key: " + std::to_string(++key) + "\r\n";
    const ApiAnswer first = api_.ask(line, body, header);
    const ApiAnswer second = api_.ask(line, body, header);
    EXPECT_EQ(first.status, status) << line;
    EXPECT_EQ(std::pair(second.status, second.body), std::pair(status, first.body)) << line;
  }
}

TEST_F(NamespacesApi, RefusesGrantsAndSaysWhy) {
  for (const auto& [grants, error] : std::vector<std::pair<std::string, std::string>>{
           {R"({"user":"x","access":"read"})", "grants[0].user is 'x', which is not a known user ID"},
           {R"({"token":"u","access":"read"})", "grants[0].token is 'u', which is not a known token ID"},
           {R"({"group":"a,b","access":"read"})", "grants[0].group is not valid"},
           {R"({"group":"a","access":"all"})", "grants[0].access must be read or write"},
           {R"({"access":"read"})", "grants[0].group or user or token"},
           {R"({"group":"a","user":"u","access":"read"})", "grants[0].group or user or token"},
           {R"({"user":"u","access":"read"},{"user":"u","access":"write"})",
            "grants[1].user is a duplicate of an earlier grant for 'u'"}}) {
    EXPECT_EQ(error_of(set("shop", R"({"grants":[)" + grants + "]}")).substr(0, error.size()), error);
  }
}

TEST_F(NamespacesApi, ADeletedUserIsLeftOutAndBlocksNoChange) {
  add_user("ada", UserRole::kMember);
  const std::string settings = R"({"grants":[{"user":"ada","access":"read"}]})";
  const std::string users = R"({"users":["u","ada"]})";
  ASSERT_EQ(set("shop", settings).status, 201);
  ASSERT_EQ(api_.ask("PUT /api/v1/groups/team", users).json().get("users"), parsed_json(R"(["ada","u"])"));
  ASSERT_EQ(api_.ask("DELETE /api/v1/users/ada").status, 204);
  EXPECT_EQ(api_.ask("GET /api/v1/namespaces/shop").json().get("grants"), parsed_json("[]"));
  EXPECT_EQ(api_.ask("GET /api/v1/groups/team").json().get("users"), parsed_json(R"(["u"])"));
  EXPECT_EQ(set("shop", settings).status, 200);
  EXPECT_EQ(api_.ask("PUT /api/v1/groups/team", users).status, 200);
  EXPECT_EQ(error_of(api_.ask("PUT /api/v1/groups/other", users)),
            "users contains 'ada', which is not a known user ID");
}

TEST_F(NamespacesApi, ListsWhatTheCallerMayReadAndShowsGrantsOnlyToAdministrators) {
  const std::string member = add_user("ada", UserRole::kMember);
  const std::string viewer = add_user("bob", UserRole::kViewer);
  for (const char* ns : {"a", "c", "e", "emptied"}) put_key(ns);
  ASSERT_EQ(api_.ask("POST /api/v1/namespaces/emptied/clear").text("deleted"), "1");
  api_.ask("PUT /api/v1/groups/team", R"({"users":[]})");
  ASSERT_EQ(set("b", "{}").status, 201);
  ASSERT_EQ(set("c", R"({"private":true,"grants":[{"group":"team","access":"read"}]})").status, 201);
  ASSERT_EQ(set("f", "{}").status, 201);
  EXPECT_EQ(names_in("namespaces"), "a b c e f ");
  EXPECT_EQ(names_in("namespaces", viewer), "a b e f ");
  EXPECT_EQ(names_in("namespaces", member), "");
  ASSERT_EQ(api_.ask("PUT /api/v1/groups/team", R"({"users":["ada"]})").status, 200);
  EXPECT_EQ(names_in("namespaces", member), "c ");
  EXPECT_EQ(api_.ask("GET /api/v1/namespaces/c", "", viewer).status, 403);
  const ApiAnswer seen = api_.ask("GET /api/v1/namespaces/c", "", member);
  EXPECT_TRUE(seen.status == 200 && !seen.json().contains("grants")) << seen.body;
  EXPECT_EQ(api_.ask("POST /api/v1/namespaces/c/clear", "", member).status, 403);
  EXPECT_EQ(api_.ask("GET /api/v1/auth/me", "", member).json().get("user").get("groups"),
            parsed_json(R"(["team"])"));
}

TEST_F(NamespacesApi, DeletesObeyIfMatchAndKnowWhatIsMissing) {
  for (const std::string path : {"/api/v1/namespaces/shop", "/api/v1/groups/shop"}) {
    EXPECT_EQ(api_.ask("DELETE " + path).outcome(), "404 not_found");
    const std::string etag =
        api_.ask("PUT " + path, path.contains("groups") ? R"({"users":[]})" : "{}").header("ETag");
    EXPECT_EQ(api_.ask("DELETE " + path, "", "If-Match: \"1\"\r\n").outcome(), "412 precondition_failed");
    EXPECT_EQ(api_.ask("DELETE " + path, "", "If-Match: " + etag + "\r\n").status, 204);
  }
}

TEST_F(NamespacesApi, LimitsHowManyNamespacesHaveSettings) {
  store_many(kSettingsNamespace, limits::kConfiguredNamespacesMax - 1, serialized(NamespaceSettings{}));
  EXPECT_EQ(set("last", "{}").status, 201);
  EXPECT_EQ(set("more", "{}").outcome(), "409 too_many_namespaces");
  EXPECT_EQ(set("last", "{}").status, 200);
}

TEST_F(NamespacesApi, LimitsGroups) {
  const std::string users = R"({"users":["u"]})";
  store_many(kGroupNamespace, limits::kGroupsOfUserMax - 1, serialized(Group{{"u"}}));
  EXPECT_EQ(api_.ask("PUT /api/v1/groups/last", users).status, 201);
  EXPECT_EQ(api_.ask("PUT /api/v1/groups/last", users).status, 200);
  EXPECT_EQ(error_of(api_.ask("PUT /api/v1/groups/more", users)),
            "users contains u@example.org, who has reached the limit of 64 groups");
  EXPECT_EQ(error_of(api_.ask("PUT /api/v1/groups/last", R"({"users":["u","u"]})")),
            "users contains 'u' twice");
  EXPECT_EQ(api_.ask("POST /api/v1/groups", R"({"name":"last"})").outcome(), "409 group_exists");
  EXPECT_EQ(api_.ask("PUT /api/v1/groups/a,b", users).outcome(), "422 invalid_group");
  store_many(kGroupNamespace, limits::kGroupsMax - 1, serialized(Group{}));
  EXPECT_EQ(api_.ask("POST /api/v1/groups", R"({"name":"more"})").outcome(), "409 too_many_groups");
  EXPECT_EQ(std::ranges::count(names_in("groups"), ' '), 256);
}

TEST_F(NamespacesApi, TheHistoryBudgetsTogetherStayWithinTheClustersQuota) {
  const auto budget = [](size_t mib) { return R"({"history_bytes":)" + std::to_string(mib * kMiB) + "}"; };
  EXPECT_EQ(set("a", budget(300)).status, 201);
  EXPECT_EQ(set("a", budget(380)).status, 200);
  EXPECT_TRUE(error_of(set("b", budget(5)))
                  .ends_with("quota of 384MiB, and other namespaces already reserve 380MiB"));
  EXPECT_EQ(set("b", budget(4)).status, 201);
  EXPECT_TRUE(
      error_of(set_quota(std::to_string(383 * kMiB))).ends_with("384MiB; reduce history_bytes first"));
}

TEST_F(NamespacesApi, AHigherQuotaNeedsReportedMemory) {
  const std::string gib = std::to_string(1024 * kMiB);
  EXPECT_EQ(error_of(set_quota("1000")), "quota_bytes must be between 16MiB and 8GiB");
  EXPECT_EQ(set_quota(gib).outcome(), "409 memory_unknown");
  api_.figures.memory_bytes = 1'792 * kMiB - 1;
  EXPECT_EQ(set_quota(gib).outcome(), "409 not_enough_memory");
  api_.figures.memory_bytes = 1'792 * kMiB;
  api_.figures.is_address_space_limited = true;
  EXPECT_EQ(set_quota(gib).outcome(), "409 not_enough_memory");
  api_.figures.is_address_space_limited = false;
  ASSERT_EQ(set("a", R"({"history_bytes":2})").status, 201);
  EXPECT_EQ(set_quota(gib).outcome(), "409 not_enough_memory");
  ASSERT_EQ(set("a", "{}").status, 200);
  EXPECT_EQ(set_quota(gib).text("quota_bytes"), gib);
  EXPECT_EQ(api_.ask("PATCH /api/v1/cluster/config", "{}").text("quota_bytes"), gib);
  EXPECT_EQ(status_field("state_quota_bytes"), gib);

  api_.figures.memory_bytes = 1'024 * kMiB;
  EXPECT_NE(api_.ask("GET /api/v1/cluster/findings").body.find("memory_low"), std::string::npos);
  api_.figures.memory_bytes = 0;
  EXPECT_EQ(set_quota("null").status, 200) << "a lower quota needs no report";
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/config").text("quota_bytes"), "null");
}

TEST_F(NamespacesApi, TheQuotaInEffectIsWhatTheMemoryServes) {
  const auto quota_mib_with = [&](uint64_t memory_mib) {
    api_.figures.memory_bytes = memory_mib * kMiB;
    if (auto write = missing_capacity(api_.services().cluster, api_.node.now()))
      api_.node.write(std::move(*write));
    return std::stoull(status_field("state_quota_bytes")) / kMiB;
  };
  EXPECT_EQ(quota_mib_with(256), 32U);
  EXPECT_EQ(status_field("configured_quota_bytes"), std::to_string(384 * kMiB));
  EXPECT_EQ(quota_mib_with(0), 32U) << "the memory is unknown";
  EXPECT_EQ(quota_mib_with(512), 64U);
  for (int i = 0; i < 20; ++i)
    api_.node.write(PutOp{"n", std::to_string(i), Blob(std::string(kMiB, 'v')), "", {}});
  EXPECT_EQ(quota_mib_with(128), 21U) << "the reserve stays above the data";
  EXPECT_EQ(quota_mib_with(832), 384U);
  EXPECT_FALSE(api_.ask("GET /api/v1/cluster/status").json().contains("configured_quota_bytes"));
}

TEST_F(NamespacesApi, AMemberManagesTheOwnPasswordAndSessions) {
  const std::string member = add_user("ada", UserRole::kMember);
  const std::string login = R"({"email":"ada@example.org","password":"correct horse battery"})";
  EXPECT_EQ(api_.ask("POST /api/v1/auth/login", login).status, 200);
  EXPECT_EQ(api_.ask("DELETE /api/v1/auth/sessions?others=1", "", member).text("sessions_ended"), "1");
  const std::string change =
      R"({"current_password":"correct horse battery","new_password":"seven grey herons wait"})";
  EXPECT_EQ(api_.ask("POST /api/v1/auth/change-password", change, member).status, 200);
  EXPECT_EQ(api_.ask("DELETE /api/v1/auth/sessions/s-ada", "", member).status, 204);
}

TEST_F(NamespacesApi, TheStatusNamesTheKeysOfClientsThatOtherAccountsCanRead) {
  const auto add_token = [&](const std::string& fields) {
    return api_.ask("POST /api/v1/tokens", R"({"name":"t","role":"operator")" + fields + "}");
  };
  EXPECT_EQ(add_token(R"(,"redis_namespace":"_own")").status, 422);
  EXPECT_EQ(add_token(R"(,"redis_namespace":")" + std::string(61, 'a') + "\"").status, 422);
  EXPECT_EQ(add_token(R"(,"redis_namespace":"own")").text("redis_namespace"), "own");
  for (const char* ns : {"etcd", "own-15", "own-16", "redis", "redis-2", "shop"}) {
    put_key(ns);
    set(ns, R"({"private":false})");
  }
  add_user("ada", UserRole::kMember);
  EXPECT_EQ(status_field("exposed_namespaces"), "null");
  const std::string unlimited = add_token("").text("id");
  EXPECT_EQ(status_field("exposed_namespaces"), R"(["etcd","own-15","redis","redis-2"])");
  ASSERT_EQ(api_.ask("DELETE /api/v1/tokens/" + unlimited).status, 204);
  add_user("bob", UserRole::kViewer);
  ASSERT_EQ(set("redis", R"({"private":true})").status, 200);
  EXPECT_EQ(status_field("exposed_namespaces"), R"(["etcd","own-15","redis-2"])");
}

TEST_F(NamespacesApi, MetricsHaveTheConfiguredAndTheLargestNamespacesAndAFullCacheIsNoProblem) {
  for (size_t i = 0; i <= limits::kMeasuredNamespaces; ++i) put_key("n" + std::to_string(i), i + 1);
  ASSERT_EQ(set("cache", R"({"quota_bytes":1000,"eviction":"expiring"})").status, 201);
  ASSERT_EQ(set("shop", R"({"quota_bytes":1000})").status, 201);
  ASSERT_EQ(set("empty", R"({"quota_bytes":1000})").status, 201);
  for (const char* ns : {"cache", "shop"}) put_key(ns, 750);
  EXPECT_EQ(status_field("namespaces_near_quota"), R"([{"bytes":959,"name":"shop","quota_bytes":1000}])");
  const std::string metrics = api_.ask("GET /metrics").body;
  const auto has = [&](const std::string& line) { return metrics.contains("\npatronus_namespace_" + line); };
  for (const char* line : {R"(keys{name="n1"} 1)", R"(keys{name="empty"} 0)", R"(bytes{name="shop"} 959)",
                           R"(quota_bytes{name="shop"} 1000)", R"(history_bytes{name="shop"})",
                           R"(evicted_keys_total{name="cache"} 0)"})
    EXPECT_TRUE(has(line)) << line;
  for (const char* line : {R"(keys{name="n0"})", R"(keys{name="_)", R"(quota_bytes{name="n1"})",
                           R"(evicted_keys_total{name="shop"})"})
    EXPECT_FALSE(has(line)) << line;
}

}  // namespace
}  // namespace patronus::api::namespaces_api_test
