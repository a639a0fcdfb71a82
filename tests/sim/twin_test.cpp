// A state and its copy that is rebuilt from rows must behave equally. Differences are reported.
#include "sim/checkers/twin.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/mutant.h"
#include "core/raft/leader_record.h"
#include "sim/world/violation.h"

namespace patronus::sim::twin_test {
namespace {

class TwinTest : public ::testing::Test {
 protected:
  void follow(EntryKind kind, const std::string& payload) {
    stamp_.lease_ms += 10;
    stamp_.wall_ms += 10;
    const Entry entry{store_.applied().next(), Term{1}, kind, stamp_, Blob(payload)};
    const Applied applied = store_.apply(entry);
    twin_.follow(entry, store_, applied);
  }
  void write(WriteOp op) {
    ++sequence_;
    follow(EntryKind::kCommand, encode_command({{Incarnation{1}, sequence_, sequence_}, {}, std::move(op)}));
  }
  void found() {
    const Configuration alone{{{1, 2}}, {{"a", Incarnation{1}, "", "", MemberState::kVoter}}};
    follow(EntryKind::kConfiguration, encode_configuration(alone));
  }

  ResponseLimits responses_;
  Store store_;
  Twin twin_{responses_};
  Stamp stamp_;
  uint64_t sequence_ = 0;
};

TEST_F(TwinTest, AStateIsAllThatItsRowsSay) {
  found();
  for (int i = 0; i < 200; ++i) {
    const std::string key = "k" + std::to_string(i % 7);
    if (i % 3 == 2) {
      write(DeleteOp{"n", key, {}});
    } else {
      write(PutOp{"n", key, Blob(std::string(static_cast<size_t>(i), 'x')), "text/plain", {}});
    }
    if (i % 20 == 0) follow(EntryKind::kLeader, serialized(LeaderRecord{"a", LeaderCause::kStart}));
  }
  EXPECT_EQ(store_.applied(), Index{1 + 200 + 10});
}

TEST_F(TwinTest, AnotherStateIsFoundOut) {
  found();
  write(PutOp{"n", "k", Blob("v"), "", {}});
  Store other;  // has not applied the same entries
  const Entry entry{store_.applied().next(), Term{1}, EntryKind::kCommand, stamp_,
                    Blob(encode_command({{Incarnation{1}, 2, 2}, {}, DeleteOp{"n", "k", {}}}))};
  const Applied applied = store_.apply(entry);
  EXPECT_THROW(twin_.follow(entry, other, applied), Violation);
}

}  // namespace
}  // namespace patronus::sim::twin_test
