// What the API reports about off-site backups, and how it requests new ones.
#include "io/services/backups/backups.h"

#include <gtest/gtest.h>

#include "io/base/json/json.h"
#include "io/node/operations/responses.h"
#include "io/services/backups/offsite/limits.h"

namespace patronus::api::backups_test {
namespace {

constexpr int64_t kNow = 1'800'000'000'000;

BackupView view_of(int64_t first_covered, int64_t second_covered) {
  BackupView view;
  view.report.emplace();
  view.report->runs = true;
  view.report->at_ms = kNow - 500;
  view.report->targets = {{"file", "file:///x", "g", backup::LogPosition{1, 2}, first_covered},
                          {"s3", "s3://x", "g", std::nullopt, second_covered}};
  view.report->verified = {{"file", true, kNow - 2, 3, 4, "fine"}};
  return view;
}

picojson::value status_of(const BackupView& view) {
  const http::Response response = respond_with(backup_status(view, "n1", kNow));
  EXPECT_EQ(response.status, 200);
  return *json::parse(response.body);
}

TEST(Backups, ShowEachTarget) {
  const picojson::value status = status_of(view_of(kNow - 3'000, 0));
  EXPECT_TRUE(status.get("problem").is<picojson::null>());
  EXPECT_EQ(status.get("warning").to_str(), "nothing has been backed up to s3 yet");
  const picojson::value& file = status.get("targets").get(0);
  EXPECT_EQ(file.get("lag_ms").get<int64_t>(), 3'000);
  EXPECT_EQ(file.get("position").get<std::string>(), "00000001:2");
  EXPECT_TRUE(file.get("verified").get("ok").get<bool>());
  const picojson::value& s3 = status.get("targets").get(1);
  EXPECT_TRUE(s3.get("lag_ms").is<picojson::null>());
  EXPECT_TRUE(s3.get("verified").is<picojson::null>());
}

TEST(Backups, SayWhyThereAreNone) {
  const auto problem = [](const BackupView& view) { return status_of(view).get("problem").to_str(); };
  EXPECT_NE(problem({}).find("patronusctl backup set"), std::string::npos);
  BackupView silent = view_of(1, 1);
  silent.report->at_ms = kNow - limits::kBackupReportStale.count() / 1'000'000 - 1;
  EXPECT_NE(problem(silent).find("has not reported since"), std::string::npos);
  BackupView stopped = view_of(1, 1);
  stopped.report->runs = false;
  EXPECT_NE(problem(stopped).find("Litestream is not running"), std::string::npos);
}

// The worst target counts. A target without a known copy counts as empty.
TEST(Backups, MetricsShowTheWorstTarget) {
  EXPECT_EQ(backup_figures(view_of(kNow - 1'000, kNow - 9'000), kNow).lag_ms, 9'000);
  EXPECT_EQ(backup_figures(view_of(kNow - 1'000, kNow - 9'000), kNow).covered_ms, kNow - 9'000);
  EXPECT_EQ(backup_figures(view_of(kNow - 1'000, 0), kNow).lag_ms, std::nullopt);
  EXPECT_EQ(backup_figures({}, kNow).covered_ms, 0);
}

TEST(Backups, MetricsSayWhetherAnythingIsWrong) {
  EXPECT_EQ(backup_figures({}, kNow).ok, std::nullopt) << "nobody copies";
  const BackupView well = view_of(kNow - 1'000, kNow - 1'000);
  EXPECT_EQ(backup_figures(well, kNow).ok, true);
  const auto is_ok_after = [&](const auto& change) {
    BackupView view = well;
    change(*view.report);
    return backup_figures(view, kNow).ok;
  };
  EXPECT_EQ(is_ok_after([](backup::Report& report) { report.runs = false; }), false);
  EXPECT_EQ(is_ok_after([](backup::Report& report) { report.targets.clear(); }), false);
  EXPECT_EQ(is_ok_after([](backup::Report& report) { report.targets[0].covered_ms = 0; }), false);
  EXPECT_EQ(is_ok_after([](backup::Report& report) { report.targets[0].covered_ms = kNow - 61'000; }), false);
  EXPECT_EQ(is_ok_after([](backup::Report& report) { report.verified[0].ok = false; }), false);
}

// Request numbers are never reused, whatever the clock does.
TEST(Backups, NumbersOfRequestsOnlyGrow) {
  BackupView view = view_of(1, 1);
  view.report->verify_done = static_cast<uint64_t>(kNow) + 50;
  backup::Requests last;
  uint64_t before = 0;
  for (const int64_t now : {kNow, kNow, kNow - 1'000}) {
    const auto asked = ask_backup(BackupTask::kCopy, view, last, Index{7}, now);
    ASSERT_TRUE(asked.ok());
    EXPECT_EQ(asked->verify, last.verify);
    last = *asked;
    EXPECT_GT(last.now, before);
    EXPECT_EQ(last.now_revision, 7U);
    EXPECT_EQ(last.now_asked_ms, now);
    before = last.now;
  }
  const auto verify = ask_backup(BackupTask::kVerify, view, last, Index{8}, kNow);
  EXPECT_GT(verify->verify, view.report->verify_done);
  EXPECT_EQ(ask_backup(BackupTask::kCopy, {}, last, Index{8}, kNow).error().status, 503);
}

}  // namespace
}  // namespace patronus::api::backups_test
