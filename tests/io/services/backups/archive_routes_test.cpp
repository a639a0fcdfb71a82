// The routes that set the archive's targets, list its changes and replay it.
#include <gtest/gtest.h>

#include "core/base/result.h"
#include "core/state/rights/cluster_settings.h"
#include "io/base/json/members.h"
#include "io/node/operations/settings_keys.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::archive_routes_test {
namespace {

class ArchiveRoutes : public ::testing::Test {
 protected:
  ArchiveRoutes() {
    api.archive_target = [this, usual = api.archive_target](const archive::Job& job) {
      jobs.push_back(job);
      return failure.empty() ? usual(job) : archive::JobResult{job.ticket, Error::temporary(failure)};
    };
  }

  test::ApiAnswer set(const std::string& targets, const std::string& more = "") {
    return api.ask("PUT /api/v1/backup/targets", R"({"targets":[)" + targets + "]" + more + "}");
  }
  test::ApiAnswer add(const std::string& url) {
    return api.ask("POST /api/v1/backup/targets", R"({"targets":[{"url":")" + url + R"("}]})");
  }
  std::string urls() {
    const picojson::value body = api.ask("GET /api/v1/backup/targets").json();
    std::string text;
    for (const picojson::value& target : json::array_of(body, "targets"))
      text += json::text_of(target, "url") + " ";
    return text;
  }
  // The body that records a kit with the active secret, and with those that are listed in the field `more`.
  std::string kit_with(const std::string& more = "") {
    const test::ApiAnswer needs = api.ask("GET /api/v1/backup/kit");
    picojson::array secrets = json::array_of(needs.json(), "secrets");
    if (!more.empty()) secrets.push_back(needs.json().get(more).get(0));
    return R"({"fingerprint":")" + needs.text("fingerprint") + R"(","secrets":)" +
           picojson::value(secrets).serialize() + "}";
  }
  std::string stored() {
    return std::string((*api.node).store().get(kConfigNamespace, kBackupKey).value().value);
  }

  test::ApiNode api;
  std::vector<archive::Job> jobs;
  std::string failure;
  const std::string kBucket = R"({"url":"s3://bucket/a","key":"the key's id","secret":"the key's secret"})";
};

TEST_F(ArchiveRoutes, TestsEachTargetAndStoresItsCredentialsEncrypted) {
  const test::ApiAnswer response = set(kBucket + R"(,{"url":"s3://bucket/b"})");
  ASSERT_EQ(response.status, 200) << response.body;
  EXPECT_EQ(
      response.json().get("targets"),
      test::parsed_json(
          R"([{"name":"s3","url":"s3://bucket/a?retention=604800s","has_credentials":true,"retention_seconds":604800},)"
          R"({"name":"s3-2","url":"s3://bucket/b?name=s3-2&retention=604800s","has_credentials":false,"retention_seconds":604800}])"));
  ASSERT_EQ(jobs.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<archive::Probe>(jobs.back().task));
  EXPECT_EQ(stored().find("the key's"), std::string::npos);
  EXPECT_EQ(api.ask("GET /api/v1/backup/log").status, 200);
  EXPECT_EQ(jobs.back().credentials.secret, "the key's secret");
  EXPECT_EQ(api.ask("GET /api/v1/audit?action=backup.set").json().get("items").get(0).get("detail").to_str(),
            "s3://bucket/a?retention=604800s, s3://bucket/b?name=s3-2&retention=604800s");
}

TEST_F(ArchiveRoutes, ATargetThatFailsChangesNothing) {
  ASSERT_EQ(set(kBucket).status, 200);
  const std::string before = stored();
  failure = "access denied";
  const test::ApiAnswer response = set(R"({"url":"file:///elsewhere?retention=1d"})", R"(,"replace":true)");
  EXPECT_EQ(response.outcome(), "422 target_failed");
  EXPECT_TRUE(response.text("detail").ends_with("file:///elsewhere: access denied")) << response.body;
  EXPECT_EQ(stored(), before);
}

TEST_F(ArchiveRoutes, ATargetIsDroppedOnlyOnRequest) {
  ASSERT_EQ(set(R"({"url":"s3://bucket/a?retention=24h","key":"k","secret":"s"})").status, 200);
  const std::string other = R"({"url":"s3://bucket/b"})";
  EXPECT_EQ(set(other).outcome(), "409 would_drop_target");
  const test::ApiAnswer added = add("s3://bucket/b?sync-interval=10s");
  EXPECT_EQ(added.json().get("targets").get(0).get("has_credentials").to_str(), "true");
  EXPECT_EQ(jobs.size(), 2U) << "a target that is down must not prevent adding another";
  const std::string second = "s3://bucket/b?name=s3-2&retention=604800s&sync-interval=10s ";
  EXPECT_EQ(urls(), "s3://bucket/a " + second);
  ASSERT_EQ(add("s3://bucket/a").status, 200);
  EXPECT_EQ(urls(), "s3://bucket/a " + second) << "a stored URL without a retention means a day";
  ASSERT_EQ(set(other, R"(,"replace":true)").status, 200);
  EXPECT_EQ(urls(), second);
}

TEST_F(ArchiveRoutes, AChangeDuringTheTestOfATargetIsNotOverwritten) {
  const ConnId first = api.send("POST /api/v1/backup/targets", R"({"targets":[{"url":"s3://bucket/a"}]})");
  const ConnId second = api.send("POST /api/v1/backup/targets", R"({"targets":[{"url":"s3://bucket/b"}]})");
  EXPECT_EQ(api.answer(first).status, 200);
  EXPECT_EQ(api.answer(second).outcome(), "409 changed_meanwhile");
}

TEST_F(ArchiveRoutes, ATargetThatIsSetAgainKeepsItsLongerRetention) {
  ASSERT_EQ(add("s3://bucket/a?retention=30d").status, 200);
  const std::string key = std::string(kArchiveRecordPrefix) + id_of(*backup::parse_target("s3://bucket/a"));
  api.node.write(
      settings_batch(kArchiveNamespace, key,
                     serialized(ArchiveRecord{.is_stored = true, .retention_ms = 30 * 86'400'000LL}), {}));
  ASSERT_EQ(api.ask("DELETE /api/v1/backup/targets").status, 200);
  ASSERT_EQ(add("s3://bucket/a").status, 200);
  EXPECT_EQ(urls(), "s3://bucket/a?retention=2592000s ");
}

TEST_F(ArchiveRoutes, TheSecretIsSwitchedOnlyOnceTheKitHasTheNewOne) {
  ASSERT_EQ(set(kBucket).status, 200);
  api.crypto.replace(sim::sim_secrets({"secret", "next"}, 2), (*api.node).store());
  const std::string body = R"({"to":")" + api.crypto.fingerprints().back() + "\"}";
  ASSERT_EQ(api.ask("PUT /api/v1/backup/kit", kit_with()).status, 200);
  EXPECT_EQ(api.ask("POST /api/v1/cluster/secret/switch", body).outcome(), "409 kit_outdated");
  ASSERT_EQ(api.ask("PUT /api/v1/backup/kit", kit_with("new_secrets")).status, 200);
  EXPECT_EQ(api.ask("POST /api/v1/cluster/secret/switch", body).status, 200);
  EXPECT_EQ(api.ask("GET /api/v1/backup/kit").text("outdated"), "null");
}

TEST_F(ArchiveRoutes, AFailedDrillCountsUntilOneSucceeds) {
  ASSERT_EQ(set(kBucket).status, 200);
  const std::string kit = kit_with();
  for (const char* route : {"PUT /api/v1/backup/kit", "POST /api/v1/backup/drill"})
    ASSERT_EQ(api.ask(route, kit).status, 200);
  ASSERT_EQ(
      api.ask("POST /api/v1/backup/drill", R"({"fingerprint":"","secrets":[],"failure":"denied"})").status,
      200);
  const test::ApiAnswer renewed = api.ask("PUT /api/v1/backup/kit", kit);
  EXPECT_TRUE(renewed.text("drill_failure").ends_with("denied"));
  EXPECT_EQ(renewed.text("drilled_at"), "null");
  EXPECT_EQ(api.ask("POST /api/v1/backup/drill", kit).text("drill_failure"), "");
}

TEST(NoBackups, AreAWarningUnlessTheNodeIsSetToOff) {
  for (const std::string targets : {"", "off"}) {
    ServiceOptions options;
    options.archive.targets = targets;
    const std::string found = test::ApiNode(options).ask("GET /api/v1/cluster/findings").body;
    EXPECT_EQ(found.contains(R"("severity":"warning","code":"no_backup")"), targets.empty()) << found;
  }
}

TEST_F(ArchiveRoutes, AKitIsOutdatedByOtherKeysButNotByAnotherRetention) {
  ASSERT_EQ(set(kBucket).status, 200);
  const test::ApiAnswer needs = api.ask("GET /api/v1/backup/kit");
  EXPECT_EQ(needs.body.find("the key's"), std::string::npos);
  const std::string kit = kit_with();
  for (const char* route : {"PUT /api/v1/backup/kit", "POST /api/v1/backup/drill"})
    EXPECT_EQ(api.ask(route, kit).status, 200);
  ASSERT_EQ(set(R"({"url":"s3://bucket/a?retention=30d","keeps_credentials":true})").status, 200);
  EXPECT_EQ(api.ask("GET /api/v1/backup/kit").text("outdated"), "null");
  ASSERT_EQ(set(R"({"url":"s3://bucket/a","key":"another","secret":"key"})").status, 200);
  const test::ApiAnswer later = api.ask("GET /api/v1/backup/kit");
  EXPECT_EQ(later.text("outdated"), "the backup targets or their credentials have changed");
  EXPECT_EQ(later.text("drilled_at"), "null");
  EXPECT_EQ(later.json().get("targets").get(0).get("url").to_str(), "s3://bucket/a?retention=2592000s");
  EXPECT_EQ(api.ask("POST /api/v1/backup/drill", kit).outcome(), "409 kit_outdated");
}

TEST_F(ArchiveRoutes, RefusesMalformedTargetsWithoutATest) {
  for (const std::string& targets :
       {std::string(), std::string(R"({"url":"/var/backups"})"),
        std::string(R"({"url":"s3://b?retention=90"})"), kBucket + "," + kBucket,
        std::string(R"({"url":"s3://b","key":"only"})"), std::string(R"({"url":"s3://b","secret":"only"})")})
    EXPECT_EQ(set(targets).outcome(), "422 bad_target") << targets;
  EXPECT_TRUE(jobs.empty());
}

TEST_F(ArchiveRoutes, TheLogNamesCallersAndPassesTheQueryOn) {
  EXPECT_EQ(api.ask("GET /api/v1/backup/log").outcome(), "404 no_archive");
  ASSERT_EQ(set(kBucket).status, 200);
  const test::ApiAnswer page = api.ask("GET /api/v1/backup/log?namespace=app&until=1970-01-02&cursor=5");
  EXPECT_EQ(page.json().get("items").get(0).get("caller_name").to_str(), "u@example.org");
  const auto& query = std::get<archive::ChangeQuery>(jobs.back().task);
  EXPECT_EQ(query.namespaces, std::vector<std::string>{"app"});
  EXPECT_EQ(query.until_ms, 86'400'000);
  EXPECT_EQ(query.after, Index{5});
  EXPECT_EQ(api.ask("GET /api/v1/backup/log?since=yesterday").outcome(), "400 bad_time");
  EXPECT_EQ(api.ask("GET /api/v1/backup/log?target=other").outcome(), "404 no_archive");
}

TEST_F(ArchiveRoutes, AReplayEndsWithASnapshotOrAnError) {
  ASSERT_EQ(set(kBucket).status, 200);
  EXPECT_EQ(api.ask("GET /api/v1/backup/replay").text("state"), "none");
  EXPECT_EQ(api.ask("POST /api/v1/backup/replay", R"({"at":"2999-01-01"})").outcome(), "422 bad_time");
  EXPECT_EQ(api.ask("POST /api/v1/backup/replay", R"({"at":"2020-01-01","revision":7})").outcome(),
            "422 bad_time");
  EXPECT_EQ(api.ask("POST /api/v1/backup/replay", R"({"revision":7})").text("state"), "running");
  EXPECT_EQ(api.ask("GET /api/v1/backup/replay").text("id"), api.kSnapshot);
  failure = "an object is missing";
  EXPECT_EQ(api.ask("POST /api/v1/backup/replay", "{}").status, 202);
  EXPECT_EQ(api.ask("GET /api/v1/backup/replay").text("error"), failure);
}

}  // namespace
}  // namespace patronus::api::archive_routes_test
