// What a node shows of its process, its checkpoints and its off-site copies.
#include <gtest/gtest.h>

#include <string>

#include "io/base/limits.h"
#include "tests/io/programs/driver/served.h"

namespace patronus::driver_figures_test {
namespace {

using namespace std::chrono_literals;
using test::Served;

class DriverFigures : public testing::Test {
 protected:
  std::string ask(const std::string& line) {
    return node.send(node.connect("192.0.2.1"), Served::head(line, bearer));
  }
  void expect_in(const std::string& path, const std::string& part) {
    const std::string text = ask("GET " + path);
    EXPECT_TRUE(text.starts_with("HTTP/1.1 200 ") && text.contains(part)) << part << text;
  }
  void expect_metric(const std::string& line) { expect_in("/metrics", "\n" + line + "\n"); }

  Served node{{}};
  std::string bearer = node.bearer();
};

TEST_F(DriverFigures, TooManyOpenFilesAreReported) {
  ProcessFigures process;
  process.cpu_seconds = 3;
  process.resident_bytes = 5;
  process.start_time_seconds = 7;
  process.open_fds = 100;
  const double enough = 100 + limits::kDescriptorsSpare;
  for (const double most : {0.0, enough - 1, enough, 101.0}) {
    process.max_fds = most;
    node->set_process_figures(process);
    const std::string ok = most == 0 || most == enough ? "true" : "false";
    expect_in("/health/ready?verbose", R"("name":"clients","ok":)" + ok);
  }
  expect_in("/health/ready?verbose", "100 of 101 file descriptors");
  for (const std::string line : {"cpu_seconds_total 3", "resident_memory_bytes 5", "start_time_seconds 7",
                                 "open_fds 100", "max_fds 101"})
    expect_metric("process_" + line);
}

TEST_F(DriverFigures, ACheckpointTakesAsLongAsItsWrite) {
  for (int i = 0; i < 2; ++i) {
    node.bearer();
    node.pass(1min);
    node.pass(2s);
    ASSERT_EQ(node.finish_checkpoints(), 1U);
  }
  expect_metric("patronus_checkpoint_duration_seconds_count 2");
  expect_metric("patronus_checkpoint_duration_seconds_sum 4");
}

TEST_F(DriverFigures, TheReportOfTheBackupReachesMetricsAndFindings) {
  backup::Report report;
  report.at_ms = 1'700'000'000'000;  // the node's time
  report.targets = {{"file", "file:///x", "g", backup::LogPosition{1, 2}, report.at_ms - 3'000}};
  for (const bool runs : {false, true}) {
    report.runs = runs;
    node->set_backup(backup::Report(report));
    expect_metric(runs ? "patronus_backup_ok 1" : "patronus_backup_ok 0");
    EXPECT_EQ(!ask("GET /api/v1/cluster/findings").contains(R"("code":"backup","node":"a")"), runs);
  }
  expect_in("/api/v1/backup/status", R"("lag_ms":3000)");
  expect_metric("patronus_backup_lag_seconds 3");
  expect_metric("patronus_backup_keys_lag_seconds Nan");
  expect_metric("patronus_backup_last_success_timestamp_seconds 1699999997");
}

TEST_F(DriverFigures, RequestsReachTheBackupWithoutCausingACheckpoint) {
  EXPECT_NE(ask("POST /api/v1/backup/now").find("backup_not_running"), std::string::npos);
  backup::Report report;
  report.at_ms = 1'700'000'000'000;
  node->set_backup(std::move(report));
  const backup::Requests& requests = node.asked_of_backup;
  for (const auto& [task, number] : {std::pair{"verify", &requests.verify}, {"now", &requests.now}}) {
    const std::string response = ask(std::string("POST /api/v1/backup/") + task);
    EXPECT_TRUE(response.ends_with(R"({"request":)" + std::to_string(*number) + "}")) << response;
    EXPECT_EQ(node.finish_checkpoints(), 0U) << task;
  }
  EXPECT_EQ(requests.now_revision, node->node().store().applied().value);
}

}  // namespace
}  // namespace patronus::driver_figures_test
