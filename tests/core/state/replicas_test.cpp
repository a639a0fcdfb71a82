// Each admission of a replica has a deduplication window of its own, and nothing remains after it.
#include <gtest/gtest.h>

#include <string>

#include "core/base/limits.h"
#include "tests/core/state/feeder.h"
#include "tests/mutant_guard.h"

namespace patronus::replicas_test {
namespace {

constexpr Incarnation kProcess{77};

class ReplicaList : public ::testing::Test, public feeder::Feeder {
 protected:
  ReplicaList() { write(RaiseVersionOp{2}); }

  Outcome admit(const NodeId& id, Incarnation process = kProcess) {
    return write(ReplicaOp{AdmitReplicaOp{id, process, "r:8443"}}).outcome;
  }
  Replica known() { return store.replicas().all().at("r"); }
  Outcome forget(Index admitted) { return write(ReplicaOp{ForgetReplicaOp{"r", admitted}}).outcome; }
  // The replica's first write. Returns how often it has taken effect.
  uint64_t first_write_of(Incarnation origin) {
    apply(EntryKind::kCommand, encode_command({{origin, 1, 1}, {}, PutOp{"n", "k", Blob("v"), "", {}}}));
    const std::optional<KeyView> stored = store.get("n", "k");
    return stored ? stored->version : 0;
  }
  uint64_t write_before_and_after_being_forgotten() {
    admit("r");
    const Replica first = known();
    EXPECT_EQ(first_write_of(first.origin()), 1U);
    EXPECT_EQ(first_write_of(first.origin()), 1U);
    EXPECT_EQ(forget(first.admitted), Outcome::kOk);
    EXPECT_EQ(first_write_of(first.origin()), 1U);
    admit("r");
    return first_write_of(first.origin());
  }
};

TEST_F(ReplicaList, AWriteOfAnEarlierAdmissionIsRefused) {
  EXPECT_EQ(write_before_and_after_being_forgotten(), 1U);
  EXPECT_EQ(first_write_of(known().origin()), 2U) << "the new admission counts from the beginning";
}

TEST_F(ReplicaList, WithTheSameOriginItWouldBeDoneTwice) {
  const test::MutantGuard guard("kSameOriginAgain");
  EXPECT_EQ(write_before_and_after_being_forgotten(), 2U);
}

TEST_F(ReplicaList, ANewProcessReplacesTheOldOneAndOutlivesItsFarewell) {
  admit("r");
  const Replica old = known();
  admit("r");
  EXPECT_EQ(known(), old) << "an admission that comes twice";
  admit("r", Incarnation{78});
  EXPECT_EQ(first_write_of(old.origin()), 0U);
  EXPECT_EQ(forget(old.admitted), Outcome::kNotFound);
  EXPECT_EQ(forget(known().admitted), Outcome::kOk);
  EXPECT_FALSE(store.members().was_removed(kProcess));
  EXPECT_TRUE(store.replicas().all().empty());
}

TEST_F(ReplicaList, HasALimit) {
  for (size_t i = 0; i < limits::kReplicasMax; ++i) ASSERT_EQ(admit("r" + std::to_string(i)), Outcome::kOk);
  EXPECT_EQ(admit("r"), Outcome::kLimitReached);
  EXPECT_EQ(admit("r0", Incarnation{78}), Outcome::kOk);
}

}  // namespace
}  // namespace patronus::replicas_test
