// The metrics in text format, which operators' alerts and dashboards read.
#include "io/node/metrics/metrics.h"

#include <gtest/gtest.h>

#include <string>

namespace patronus::metrics_test {
namespace {

std::string text_of(const Status& status, const ProcessFigures& process = {},
                    const BackupFigures& backup = {}) {
  return render_metrics(status, {}, process, "1", backup);
}

bool has_line(const std::string& text, const std::string& line) {
  return text.find("\n" + line + "\n") != std::string::npos;
}

TEST(Metrics, TellWhetherWritesAreServedAndHowManyNodesCanBeLost) {
  Status status;
  status.writes = WriteService::kServed;
  status.failure_tolerance = 2;
  EXPECT_TRUE(has_line(text_of(status), "patronus_writes_served 1"));
  EXPECT_TRUE(has_line(text_of(status), "patronus_failure_tolerance 2"));
  status.writes = WriteService::kDisksFull;
  EXPECT_TRUE(has_line(text_of(status), "patronus_writes_served 0"));
}

TEST(Metrics, TellOfEachComponent) {
  Status status;
  status.components = {{"clock", false, "100 s ahead", {}, true}, {"vote", true, "", {}}};
  const std::string text = text_of(status);
  EXPECT_TRUE(has_line(text, "patronus_component_ok{component=\"clock\"} 0"));
  EXPECT_TRUE(has_line(text, "patronus_component_ok{component=\"vote\"} 1"));
}

TEST(Metrics, TellOfTheDisk) {
  EXPECT_EQ(text_of({}).find("patronus_disk_free_bytes"), std::string::npos);
  ProcessFigures process;
  process.disk = {1024, 4096};
  EXPECT_TRUE(has_line(text_of({}, process), "patronus_disk_free_bytes 1024"));
  EXPECT_TRUE(has_line(text_of({}, process), "patronus_disk_size_bytes 4096"));
}

TEST(Metrics, DistinguishNoBackupFromOneThatFails) {
  EXPECT_TRUE(has_line(text_of({}), "patronus_backup_ok Nan"));
  BackupFigures backup;
  backup.ok = false;
  EXPECT_TRUE(has_line(text_of({}, {}, backup), "patronus_backup_ok 0"));
  backup.ok = true;
  EXPECT_TRUE(has_line(text_of({}, {}, backup), "patronus_backup_ok 1"));
}

}  // namespace
}  // namespace patronus::metrics_test
