// How many clients a process accepts, depending on its limit of open files.
#include "io/programs/uv/process_limits.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "io/base/limits.h"
#include "io/programs/uv/limits.h"
#include "tests/no_descriptors.h"

namespace patronus::uv::process_limits_test {
namespace {

TEST(ProcessLimits, ClientsLeaveFilesToTheNode) {
  for (const size_t limit : {256UL, 1'024UL, 4'096UL, 10'496UL, 1'048'576UL, SIZE_MAX}) {
    const DescriptorBudget budget = descriptor_budget(limit, 30'000);
    EXPECT_LE(budget.client_sockets, limit - std::min(limits::kDescriptorsReserved, limit / 2)) << limit;
    EXPECT_LT(budget.connections + budget.handshakes, budget.client_sockets) << limit;
    EXPECT_GE(budget.connections, 100U) << limit;
  }
  for (const size_t wanted :
       {limits::kClientLimitMin, limits::kHttpConnectionsDefault, 3 * limits::kClientLimitMax})
    EXPECT_GE(descriptor_budget(descriptors_for(wanted), wanted).connections, wanted);
  EXPECT_EQ(descriptor_budget(SIZE_MAX, limits::kHttpConnectionsDefault).handshakes,
            limits::kTlsHandshakesMax);
}

TEST(ProcessLimits, TheSoftLimitIsRaisedAsFarAsItMay) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  if (before.rlim_max < 2'000) GTEST_SKIP() << "the hard limit is low";
  const rlimit low{1'024, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  const size_t raised = raise_descriptor_limit(30'000);
  EXPECT_EQ(raised, std::min<size_t>(before.rlim_max, 30'000));
  EXPECT_EQ(descriptor_limit(), raised);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

}  // namespace
}  // namespace patronus::uv::process_limits_test
