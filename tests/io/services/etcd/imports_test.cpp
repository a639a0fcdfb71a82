// What etcd's clients see in a namespace after an import. In base64, YQ== is a and Yg== is b.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/io/services/api_node.h"

namespace patronus::etcd::imports_test {
namespace {

class EtcdImports : public ::testing::Test {
 protected:
  // The header of a new application's requests.
  std::string add_application(const std::string& name) {
    const test::ApiAnswer added =
        api_.ask("POST /api/v1/tokens",
                 R"({"role":"operator","name":")" + name + R"(","etcd_namespace":")" + name + "\"}");
    return "Authorization: Bearer " + added.text("token") + "\r\n";
  }
  test::ApiAnswer import_into(const std::string& ns, const std::string& body) {
    test::ApiAnswer response = api_.ask("POST /api/v1/namespaces/" + ns + "/etcd", body);
    EXPECT_EQ(response.status, 200) << response.body;
    return response;
  }
  void raise(int64_t revision) {
    import_into("etcd", R"({"compacted_revision":)" + std::to_string(revision) + "}");
  }
  std::string ask(const std::string& path, const std::string& body, const std::string& headers = "") {
    return (headers.empty() ? api_.ask("POST /v3/" + path, body)
                            : api_.ask("POST /v3/" + path, body, headers))
        .body;
  }
  static int64_t number_in(const std::string& body, const std::string& field) {
    const size_t at = body.find('"' + field + "\":\"");
    return at == std::string::npos ? 0 : std::stoll(body.substr(at + field.size() + 4));
  }
  int64_t put(const std::string& key) {
    return number_in(ask("kv/put", R"({"key":")" + key + "\"}"), "revision");
  }
  bool holds(const std::string& key, const std::string& result, int64_t revision) {
    const std::string compare = R"({"key":")" + key + R"(","target":"MOD","result":")" + result +
                                R"(","mod_revision":)" + std::to_string(revision) + "}";
    const auto succeeds = [&](const std::string& steps) {
      return ask("kv/txn", R"({"compare":[)" + compare + "]" + steps + "}").contains("succeeded");
    };
    const bool in_read = succeeds("");
    EXPECT_EQ(succeeds(R"(,"success":[{"request_put":{"key":"eg=="}}])"), in_read) << compare;
    return in_read;
  }
  ConnId watch_from(int64_t revision) {
    return api_.send("POST /v3/watch", R"({"create_request":{"key":"YQ==","start_revision":)" +
                                           std::to_string(revision) + "}}");
  }

  test::ApiNode api_;
};

TEST_F(EtcdImports, LaterRevisionsAreHigherAndEarlierKeysKeepTheirs) {
  const int64_t before = put("YQ==");
  raise(5'000);
  EXPECT_EQ(put("Yg=="), 5'002);
  EXPECT_EQ(number_in(ask("kv/range", R"({"key":"YQ=="})"), "mod_revision"), before);
  EXPECT_EQ(number_in(ask("kv/range", R"({"key":"Yg==","revision":5002})"), "create_revision"), 5'002);
  EXPECT_NE(ask("kv/range", R"({"key":"Yg==","revision":6000})").find("future revision"), std::string::npos);
  const std::string later = ask("kv/range", R"({"key":"AA==","range_end":"AA==","min_mod_revision":1508})");
  EXPECT_EQ(number_in(later, "mod_revision"), 5'002) << later;
  EXPECT_LT(number_in(ask("kv/put", R"({"key":"YQ=="})", add_application("other")), "revision"), 100);
}

TEST_F(EtcdImports, RevisionsOfTheSourceAreCompacted) {
  const int64_t before = put("YQ==");
  raise(5'000);
  for (const int64_t revision : {before, before + 1, int64_t{1'508}, int64_t{5'000}}) {
    const std::string body = R"({"key":"YQ==","revision":)" + std::to_string(revision) + "}";
    EXPECT_NE(ask("kv/range", body).find("compacted"), std::string::npos) << revision;
    EXPECT_NE(ask("kv/compaction", body).find("compacted"), std::string::npos) << revision;
    EXPECT_EQ(number_in(api_.output(watch_from(revision)), "compact_revision"), 5'001) << revision;
  }
}

TEST_F(EtcdImports, ASourceWithLowerRevisionsIsCompactedToo) {
  const int64_t first = put("YQ==");
  const int64_t second = put("YQ==");
  raise(first);
  EXPECT_EQ(number_in(api_.output(watch_from(first)), "compact_revision"), second);
  EXPECT_EQ(put("YQ=="), second + 2);
}

TEST_F(EtcdImports, ComparisonsUseTheRevisionsThatClientsSee) {
  const int64_t before = put("YQ==");
  raise(5'000);
  const int64_t after = put("Yg==");
  EXPECT_TRUE(holds("YQ==", "EQUAL", before));
  EXPECT_TRUE(holds("Yg==", "EQUAL", after));
  EXPECT_FALSE(holds("Yg==", "EQUAL", before + 2)) << "the index of its entry";
  EXPECT_FALSE(holds("YQ==", "EQUAL", 1'508));
  EXPECT_TRUE(holds("YQ==", "NOT_EQUAL", 1'508));
  EXPECT_TRUE(holds("YQ==", "LESS", 1'508));
  EXPECT_TRUE(holds("Yg==", "GREATER", 1'508));
  EXPECT_FALSE(holds("Yg==", "GREATER", after));
  EXPECT_TRUE(holds("bm9uZQ==", "EQUAL", 0));
}

TEST_F(EtcdImports, AnOpenWatchGoesOnUnlessItWaitsForARevisionOfTheSource) {
  const ConnId current = watch_from(put("YQ=="));
  const ConnId waiting = watch_from(1'508);
  const ConnId ahead = watch_from(5'003);
  raise(5'000);
  EXPECT_EQ(put("YQ=="), 5'002);
  EXPECT_EQ(put("YQ=="), 5'003);
  EXPECT_NE(api_.output(current).find(R"("mod_revision":"5002")"), std::string::npos);
  EXPECT_EQ(number_in(api_.output(waiting), "compact_revision"), 5'001);
  EXPECT_EQ(number_in(api_.output(ahead), "mod_revision"), 5'003);
}

TEST_F(EtcdImports, ASecondImportChangesOnlyWhatItMust) {
  raise(5'000);
  const int64_t first = put("YQ==");
  raise(5'000);
  EXPECT_EQ(number_in(api_.output(watch_from(first)), "mod_revision"), first);
  raise(9'000);
  EXPECT_EQ(put("Yg=="), 9'002);
  EXPECT_TRUE(holds("YQ==", "EQUAL", first));
  ASSERT_EQ(api_.ask("DELETE /api/v1/namespaces/etcd").status, 204);
  EXPECT_GT(put("YQ=="), 9'002) << "revisions never go back";
}

TEST_F(EtcdImports, RefusesToRaiseRevisionsWithoutEnd) {
  for (int64_t count = 1; count <= 64; ++count) raise(count * 1'000);
  const test::ApiAnswer refused =
      api_.ask("POST /api/v1/namespaces/etcd/etcd", R"({"compacted_revision":99000})");
  EXPECT_EQ(refused.text("code"), "too_many_imports");
  EXPECT_LT(put("YQ=="), 65'000);
}

TEST_F(EtcdImports, TwoApplicationsHaveTheirOwnLeaseWithTheSameId) {
  const std::string first = add_application("first");
  const std::string second = add_application("second");
  const std::string lease = R"({"leases":[{"etcd_id":"0000000000000007","ttl_seconds":60}]})";
  for (const char* ns : {"first", "second", "second", "first"}) import_into(ns, lease);
  EXPECT_EQ(api_.ask("GET /api/v1/cluster/leases").json().get("items").get<picojson::array>().size(), 2U);
  for (const std::string& client : {first, second}) {
    const std::string renewed = ask("lease/keepalive", R"({"ID":7})", client);
    EXPECT_NE(renewed.find(R"("ID":"7","TTL":"60")"), std::string::npos) << renewed;
    ask("kv/put", R"({"key":"YQ==","lease":7})", client);
    EXPECT_EQ(number_in(ask("kv/range", R"({"key":"YQ=="})", client), "lease"), 7);
    EXPECT_NE(
        ask("kv/txn", R"({"compare":[{"key":"YQ==","target":"LEASE","lease":7}]})", client).find("succeeded"),
        std::string::npos);
  }
  EXPECT_NE(ask("lock/lock", R"({"name":"Yg==","lease":7})", second).find(R"("key":"Yi83")"),
            std::string::npos);
  const picojson::value listed = api_.ask("GET /api/v1/namespaces/second/etcd").json().get("leases");
  ASSERT_EQ(listed.get<picojson::array>().size(), 1U);
  EXPECT_EQ(listed.get(0).get("etcd_id").to_str(), "0000000000000007");
  EXPECT_NE(listed.get(0).get("id").to_str(), "0000000000000007");

  ask("lease/revoke", R"({"ID":7})", second);
  EXPECT_EQ(number_in(ask("kv/range", R"({"key":"AA==","range_end":"AA=="})", second), "count"), 0);
  EXPECT_EQ(number_in(ask("kv/range", R"({"key":"YQ=="})", first), "lease"), 7);
  EXPECT_EQ(number_in(ask("lease/timetolive", R"({"ID":7})", second), "TTL"), -1);
  EXPECT_NE(ask("kv/put", R"({"key":"YQ==","lease":7})", second).find("lease not found"), std::string::npos);
}

TEST_F(EtcdImports, AKeyOnTheOtherApplicationsLeaseShowsAnotherId) {
  add_application("first");
  const std::string second = add_application("second");
  for (const char* ns : {"first", "second"})
    import_into(ns, R"({"leases":[{"etcd_id":"0000000000000007","ttl_seconds":60}]})");
  ASSERT_EQ(api_.ask("PUT /api/v1/state/second/a?lease=0000000000000007").status, 201);
  const int64_t visible = number_in(ask("kv/range", R"({"key":"YQ=="})", second), "lease");
  EXPECT_NE(visible, 7);
  const std::string compare =
      R"({"compare":[{"key":"YQ==","target":"LEASE","lease":")" + std::to_string(visible) + R"("}]})";
  EXPECT_NE(ask("kv/txn", compare, second).find("succeeded"), std::string::npos);
}

}  // namespace
}  // namespace patronus::etcd::imports_test
