// What administrators see of programs: who holds and awaits locks, when tokens were used, and how far exports
// are.
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>

#include "io/base/json/members.h"
#include "io/contract/cluster/export_record.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::holders_api_test {
namespace {

TEST(HoldersApi, LocksOfAllNamespacesComeInPagesWithHoldersAndWaiters) {
  test::ApiNode api;
  const std::string lease = api.ask("POST /api/v1/leases", R"({"ttl_seconds":60})").text("id");
  for (const char* lock : {"a/job", "a/job-2", "b/job"})
    ASSERT_EQ(api.ask(std::string("POST /api/v1/locks/") + lock, R"({"lease":")" + lease + "\"}").status,
              200);
  ASSERT_EQ(api.node.write(LeaseOp{AcquireLockOp{"a/job", LeaseId{7}, 60'000, true}}).value().outcome,
            Outcome::kOk);
  const test::ApiAnswer first = api.ask("GET /api/v1/cluster/locks?limit=1");
  const picojson::value lock = first.json().get("items").get(0);
  EXPECT_EQ(json::text_of(lock.get("holder"), "lease"), lease);
  EXPECT_EQ(json::text_of(lock.get("holder"), "created_by_name"), "u@example.org");
  EXPECT_EQ(json::text_of(lock.get("waiters").get(0), "lease"), "0000000000000007");
  std::string rest;
  const picojson::value second = api.ask("GET /api/v1/cluster/locks?cursor=" + first.text("cursor")).json();
  for (const picojson::value& item : json::array_of(second, "items"))
    rest += json::text_of(item, "namespace") + "/" + json::text_of(item, "name") + " ";
  EXPECT_EQ(rest, "a/job-2 b/job ");
  EXPECT_EQ(api.ask("GET /api/v1/cluster/leases").json().get("items").get(1).get("holds").get(2),
            test::parsed_json(R"({"namespace":"b","name":"job","is_lock":true})"));
}

TEST(HoldersApi, ATokensUseIsWrittenOnceInFiveMinutes) {
  test::ApiNode api;
  const test::ApiAnswer created = api.ask("POST /api/v1/tokens", R"({"name":"bot","role":"admin"})");
  const auto last_use = [&] {
    return json::text_of(api.ask("GET /api/v1/tokens").json().get("items").get(0), "last_used_at");
  };
  EXPECT_EQ(last_use(), "-");
  api.token = created.text("token");
  EXPECT_NE(last_use(), "-");
  const Store& store = (*api.node).store();
  TokenUses& uses = api.services().view.gateway.token_uses();
  const int64_t used_ms = uses.last(store, created.text("id"));
  ASSERT_EQ(api.node.write(uses.take_write(store, used_ms).value()).value().outcome, Outcome::kOk);
  EXPECT_EQ(TokenUses().last(store, created.text("id")), used_ms) << "as another node sees it";
  uses.note(created.text("id"), used_ms + 299'000);
  EXPECT_EQ(uses.take_write(store, used_ms + 299'000), std::nullopt);
  uses.note(created.text("id"), used_ms + 300'000);
  EXPECT_NE(uses.take_write(store, used_ms + 300'000), std::nullopt);
}

TEST(HoldersApi, AnExportWhoseReportIsOverdueIsAFinding) {
  test::ApiNode api;
  const auto findings_after = [&](int64_t age_seconds, const std::string& report) {
    const int64_t ttl = in_ms(kExportRecordLife) / 1000 - age_seconds;
    EXPECT_LT(api.ask("PUT /api/v1/state/postgres-export/report.1?ttl_seconds=" + std::to_string(ttl), report)
                  .status,
              300);
    return api.ask("GET /api/v1/cluster/findings").body;
  };
  const std::string report = R"({"place":"schema s of db","revision":5,"interval_ms":60000})";
  EXPECT_EQ(findings_after(170, report).find("export_lags"), std::string::npos);
  EXPECT_NE(
      findings_after(190, report).find("the export to schema s of db has not been updated for 3 minutes"),
      std::string::npos);
  EXPECT_EQ(findings_after(190, "no report").find("export_lags"), std::string::npos);
}

}  // namespace
}  // namespace patronus::api::holders_api_test
