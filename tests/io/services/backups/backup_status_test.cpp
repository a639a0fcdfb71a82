// Every field of the status of off-site copies, and the exact times at which a copy or a report is too old.
#include <gtest/gtest.h>

#include <string>

#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/time_text.h"
#include "io/contract/codec.h"
#include "io/services/backups/backups.h"
#include "io/services/backups/offsite/limits.h"

namespace patronus::api::backup_status_test {
namespace {

constexpr int64_t kNow = 1'800'000'000'000;

class BackupStatus : public testing::Test {
 protected:
  BackupStatus() {
    report.runs = true;
    report.at_ms = kNow;
    report.targets = {{"file", "file:///x", "g", backup::LogPosition{0x1abcd, 2}, kNow - 3'000},
                      {"s3", "s3://x", "", std::nullopt, kNow - 1'000}};
  }
  [[nodiscard]] picojson::value status() const {
    return *json::parse(contract::to_json(backup_status(view, "n1", kNow)));
  }
  // These members of an object, separated by spaces; "-" is null.
  static std::string members(const picojson::value& object, std::initializer_list<const char*> names) {
    std::string text;
    for (const char* name : names) text += (text.empty() ? "" : " ") + json::text_of(object, name);
    return text;
  }

  BackupView view{backup::Report{}};
  backup::Report& report = *view.report;
};

TEST_F(BackupStatus, ShowsTheReport) {
  const auto head = [&] { return members(status(), {"node", "cluster_id", "litestream", "reported_at"}); };
  const auto last_copy = [&] { return members(status().get("now"), {"request", "covered", "problem"}); };
  EXPECT_EQ(last_copy(), "0 - -");
  report.cluster = "0123";
  report.now_done = 5;
  report.now_ms = kNow - 5'000;
  report.now_fault = "late";
  report.verify_done = 6;
  EXPECT_EQ(head(), "n1 0123 true " + rfc3339(kNow));
  EXPECT_EQ(last_copy(), "5 " + rfc3339(kNow - 5'000) + " late");
  EXPECT_EQ(members(status().get("verify"), {"request"}), "6");
  view.report.reset();
  EXPECT_EQ(head(), "n1 - false -");
}

TEST_F(BackupStatus, ShowsEachTargetWithItsOwnVerification) {
  report.shadow = {16, 50};
  report.targets[1].covered_ms = 0;
  report.verified = {{"s3", false, kNow - 7'000, 1, 2, "lost"}, {"file", true, kNow - 8'000, 3, 4, "fine"}};
  const picojson::value targets = status().get("targets");
  const auto target_text = [&](size_t i) {
    return members(targets.get(i), {"name", "url", "generation", "position", "local_position", "lag_ms",
                                    "last_success", "state_revision", "state_at", "state_problem"}) +
           " " + members(targets.get(i).get("verified"), {"ok", "at", "revision", "rows", "detail"});
  };
  EXPECT_EQ(target_text(0), "file file:///x g 0001abcd:2 00000010:50 3000 " + rfc3339(kNow - 3'000) +
                                " - - - true " + rfc3339(kNow - 8'000) + " 3 4 fine");
  EXPECT_EQ(target_text(1), "s3 s3://x - - - - - - - - false " + rfc3339(kNow - 7'000) + " 1 2 lost");
}

TEST_F(BackupStatus, AClockThatIsAheadGivesNoNegativeLag) {
  for (backup::TargetReport& target : report.targets) target.covered_ms = kNow + 700;
  EXPECT_EQ(members(status().get("targets").get(0), {"lag_ms"}), "0");
  EXPECT_EQ(backup_figures(view, kNow).lag_ms, 0);
}

// Each step adds a problem that hides the earlier ones.
TEST_F(BackupStatus, NamesTheFirstProblem) {
  const auto expect = [&](const std::string& problem, const std::string& warning) {
    EXPECT_EQ(members(status(), {"problem", "warning"}), problem + " " + warning);
    const std::string first = problem != "-" ? problem : warning;
    EXPECT_EQ(backup_problem(view, kNow), first == "-" ? "" : first);
    EXPECT_EQ(backup_figures(view, kNow).ok, first == "-");
  };
  report.at_ms = kNow - in_ms(limits::kBackupReportStale);
  report.targets[0].covered_ms = kNow - in_ms(limits::kBackupLagMax);
  expect("-", "-");
  report.verified = {{"s3", false, 1, 1, 1, "lost rows"}};
  expect("-", "a test restore from s3 failed: lost rows");
  --report.targets[0].covered_ms;
  expect("-", "the backup at file lags by 60 s");
  report.detail = "it waits for a bucket";
  expect("it waits for a bucket", "the backup at file lags by 60 s");
}

TEST_F(BackupStatus, RequestsGoToAProcessThatReportsAndHaveNewNumbers) {
  const auto ask = [&](BackupTask task, const backup::Requests& last, int64_t now_ms = kNow) {
    return *ask_backup(task, view, last, Index{7}, now_ms);
  };
  report.at_ms = kNow - in_ms(limits::kBackupReportStale);
  const backup::Requests copy = ask(BackupTask::kCopy, {});
  const backup::Requests verify = ask(BackupTask::kVerify, copy);
  EXPECT_EQ(verify, (backup::Requests{copy.now, verify.verify, 7, kNow}));
  EXPECT_GT(ask(BackupTask::kVerify, verify, kNow - 900).verify, verify.verify);
  EXPECT_EQ(ask_backup(BackupTask::kVerify, view, {}, Index{7}, kNow + 1).error().status, 503);
  report.at_ms = kNow;
  EXPECT_GT(ask(BackupTask::kCopy, {}, kNow + 9).now, copy.now) << "after a restart of the node";
}

}  // namespace
}  // namespace patronus::api::backup_status_test
