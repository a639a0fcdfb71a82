#include "core/base/mutant.h"
#include "sim/hooks/hooks.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace patronus::mutant_test {
namespace {

#ifdef PATRONUS_MUTANTS
// A mutant without a name can't be run, and one with another's name would test the wrong thing.
TEST(Mutants, AreFoundUnderTheirNames) {
  const std::vector<std::string> names = mutant_names();
  ASSERT_GT(names.size(), 100U);
  EXPECT_EQ(mutant_by_name("send-before-durable"), Mutant::kSendBeforeDurable);
  for (size_t i = 0; i < names.size(); ++i)
    EXPECT_EQ(mutant_by_name(names[i]), static_cast<Mutant>(i + 1)) << names[i];
  EXPECT_EQ(mutant_by_name("no-such-mutant"), Mutant::kNone);
}
#endif

}  // namespace
}  // namespace patronus::mutant_test
