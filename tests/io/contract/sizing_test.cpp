// The manual and the shipped deployments follow the formula by which the cluster checks its quota.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "io/contract/limits.h"

namespace patronus::sizing_test {
namespace {

using limits::kMiB;

bool has(const std::string& file, const std::string& text) {
  std::ostringstream content;
  content << std::ifstream(PATRONUS_DEPLOY "/" + file).rdbuf();
  return content.str().contains(text);
}

std::string in_mib(uint64_t bytes) { return std::to_string(bytes / kMiB) + " MiB"; }

TEST(Sizing, TheManualHasTheFormulasResults) {
  for (const uint64_t quota :
       {64 * kMiB, limits::kStateBytesMax, 1'024 * kMiB, 2'048 * kMiB, limits::kQuotaBytesMax})
    EXPECT_TRUE(has("docs/guides/size-the-machines.md",
                    "| " + in_mib(quota) + " | " + in_mib(limits::node_memory_for(quota)) + " |"))
        << in_mib(quota);
}

TEST(Sizing, DeploymentsNameTheQuotaThatTheirLimitServes) {
  uint64_t quota = limits::kStateBytesMax;
  while (limits::node_memory_for(quota + kMiB) <= 2'048 * kMiB) quota += kMiB;
  for (const char* file : {"helm/patronus/values.yaml", "compose/compose.yml"}) {
    EXPECT_TRUE(has(file, "memory: 2Gi\n") || has(file, "mem_limit: 2g\n")) << file;
    EXPECT_TRUE(has(file, "a quota of up to " + in_mib(quota))) << file;
  }
}

}  // namespace
}  // namespace patronus::sizing_test
