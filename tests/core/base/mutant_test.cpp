#include "core/base/mutant.h"
#include "sim/hooks/hooks.h"

#include <gtest/gtest.h>

namespace patronus::mutant_test {
namespace {

#ifdef PATRONUS_MUTANTS
TEST(Mutants, OnlyTheNamedOneIsActive) {
  EXPECT_EQ(set_mutant(mutant_by_name("vote-twice")), "");
  EXPECT_TRUE(MUTANT(kVoteTwice));
  EXPECT_FALSE(MUTANT(kVoteForShortLog));
  EXPECT_EQ(set_mutant(mutant_by_name("no-such-mutant")), "kVoteTwice");
  EXPECT_FALSE(MUTANT(kVoteTwice));
}
#endif

}  // namespace
}  // namespace patronus::mutant_test
