// The routes that set the archive's targets, list its changes and replay it.
#include <gtest/gtest.h>

#include "core/base/result.h"
#include "core/state/rights/cluster_settings.h"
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

  test::ApiAnswer set(const std::string& targets) {
    return api.ask("PUT /api/v1/backup/targets", R"({"targets":[)" + targets + "]}");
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
          R"([{"name":"s3","url":"s3://bucket/a","has_credentials":true,"retention_seconds":86400},)"
          R"({"name":"s3-2","url":"s3://bucket/b?name=s3-2","has_credentials":false,"retention_seconds":86400}])"));
  ASSERT_EQ(jobs.size(), 2U);
  EXPECT_TRUE(std::holds_alternative<archive::Probe>(jobs.back().task));
  EXPECT_EQ(stored().find("the key's"), std::string::npos);
  EXPECT_EQ(api.ask("GET /api/v1/backup/log").status, 200);
  EXPECT_EQ(jobs.back().credentials.secret, "the key's secret");
  EXPECT_EQ(api.ask("GET /api/v1/audit?action=backup.set").json().get("items").get(0).get("detail").to_str(),
            "s3://bucket/a, s3://bucket/b?name=s3-2");
}

TEST_F(ArchiveRoutes, ATargetThatFailsChangesNothing) {
  ASSERT_EQ(set(kBucket).status, 200);
  const std::string before = stored();
  failure = "access denied";
  const test::ApiAnswer response = set(R"({"url":"file:///elsewhere"})");
  EXPECT_EQ(response.outcome(), "422 target_failed");
  EXPECT_TRUE(response.text("detail").ends_with("file:///elsewhere: access denied")) << response.body;
  EXPECT_EQ(stored(), before);
}

TEST_F(ArchiveRoutes, AKitIsOutdatedByOtherKeysButNotByAnotherRetention) {
  ASSERT_EQ(set(kBucket).status, 200);
  const test::ApiAnswer needs = api.ask("GET /api/v1/backup/kit");
  EXPECT_EQ(needs.body.find("the key's"), std::string::npos);
  const std::string kit = R"({"fingerprint":")" + needs.text("fingerprint") + R"(","secrets":)" +
                          needs.json().get("secrets").serialize() + "}";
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
       {std::string(), std::string(R"({"url":"/var/backups"})"), kBucket + "," + kBucket,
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
