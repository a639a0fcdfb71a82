// Scenario 49: a disk that was rolled back is detected by its disk epoch, or by what it had acknowledged.
// Messages of its node don't count, and the node is told to quarantine its data directory.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/node/belonging/disk_epochs.h"
#include "core/node/belonging/limits.h"
#include "core/node/node.h"
#include "tests/core/node/disks.h"
#include "tests/core/raft/lone_raft.h"
#include "tests/mutant_guard.h"

namespace patronus::disk_epochs_test {
namespace {

using namespace disks;
using namespace std::chrono_literals;
using test::MutantGuard;

TEST(DiskEpochs, EpochsFollowEachOther) {
  DiskEpochs epochs{{}};
  for (const PeerIdentity& peer :
       {announced(3, {100}), announced(3, {100}), announced(4, {200}), announced(4, {200, 250}),
        announced(4, {200, 250, 260}), announced(9, {300})})
    EXPECT_FALSE(epochs.note(peer));
  EXPECT_FALSE(epochs.rolled_back(kDisk) || epochs.is_suspected(kDisk));
  EXPECT_EQ(epochs.known(kDisk), (DiskEpoch{kDisk, 9, 300}));
}

bool an_old_copy_is_believed() {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(9, {300})));
  (void)epochs.note(announced(5, {400}));
  (void)epochs.note(announced(5, {400}));
  return !epochs.rolled_back(kDisk);
}
TEST(DiskEpochs, AnOldCopyIsDetected) {
  EXPECT_FALSE(an_old_copy_is_believed());
  const MutantGuard guard("kTrustOldDisk");
  EXPECT_TRUE(an_old_copy_is_believed());
}

TEST(DiskEpochs, ACopyFromBeforeTheLastBootIsDetected) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(9, {300, 350})));
  EXPECT_TRUE(epochs.note(announced(9, {300, 400}))) << "the disk has not seen process 350";
  EXPECT_TRUE(epochs.is_suspected(kDisk));
  EXPECT_FALSE(epochs.rolled_back(kDisk));
  EXPECT_FALSE(epochs.note(announced(9, {300, 400})));
  EXPECT_TRUE(epochs.rolled_back(kDisk));
  EXPECT_FALSE(epochs.note(announced(12, {500})));
  EXPECT_TRUE(epochs.rolled_back(kDisk)) << "once back, always back";
  EXPECT_FALSE(epochs.note(announced(1, {600}, Incarnation{8}))) << "another disk";
  EXPECT_FALSE(epochs.rolled_back(Incarnation{8}));
}

TEST(DiskEpochs, ACopyFromBeforeTheFirstEpochIsDetected) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(0, {})));
  EXPECT_FALSE(epochs.known(kDisk));
  EXPECT_FALSE(epochs.note(announced(1, {100})));
  EXPECT_TRUE(epochs.note(announced(0, {})));
  EXPECT_FALSE(epochs.note(announced(0, {})));
  EXPECT_TRUE(epochs.rolled_back(kDisk));
}

// Data of an earlier process may be read after that of the next one.
TEST(DiskEpochs, AStreamThatOutlivedItsProcessIsNoProof) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(10, {300})));
  EXPECT_TRUE(epochs.note(announced(9, {200})));
  EXPECT_TRUE(epochs.is_suspected(kDisk));
  EXPECT_FALSE(epochs.note(announced(10, {300})));
  EXPECT_FALSE(epochs.is_suspected(kDisk));
  EXPECT_TRUE(epochs.note(announced(9, {200})));
  EXPECT_FALSE(epochs.note(announced(11, {500})));
  EXPECT_FALSE(epochs.is_suspected(kDisk)) << "it has been booted since";
}

// Epochs that a leader reports about other members.
TEST(DiskEpochs, ReportedEpochsCount) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.hear({kDisk, 9, 300})) << "nobody was met";
  EXPECT_TRUE(epochs.note(announced(5, {200})));
  EXPECT_FALSE(epochs.note(announced(5, {200})));
  EXPECT_TRUE(epochs.rolled_back(kDisk));
}

TEST(DiskEpochs, ANodeWithALaterProcessIsDialledAgain) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(5, {200})));
  EXPECT_FALSE(epochs.hear({kDisk, 7, 200})) << "the same process, which has begun new epochs";
  EXPECT_FALSE(epochs.is_suspected(kDisk));
  EXPECT_FALSE(epochs.hear({kDisk, 6, 100})) << "old news";
  EXPECT_FALSE(epochs.hear({kDisk, 7, 250})) << "which came first?";
  EXPECT_TRUE(epochs.hear({kDisk, 9, 300}));
  EXPECT_TRUE(epochs.is_suspected(kDisk));
  // The greeting of the previous process was still on its way.
  EXPECT_TRUE(epochs.note(announced(7, {200})));
  EXPECT_FALSE(epochs.rolled_back(kDisk)) << "its stream has outlived it";
  EXPECT_FALSE(epochs.note(announced(9, {300})));
  EXPECT_FALSE(epochs.is_suspected(kDisk));
}

TEST(DiskEpochs, AProcessThatResumedFromACopyIsDetected) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(5, {200})));
  EXPECT_FALSE(epochs.hear({kDisk, 8, 200}));
  EXPECT_TRUE(epochs.note(announced(6, {200})));
  EXPECT_FALSE(epochs.note(announced(6, {200})));
  EXPECT_TRUE(epochs.rolled_back(kDisk));
  EXPECT_FALSE(epochs.hear({kDisk, 9, 200}));
  EXPECT_TRUE(epochs.rolled_back(kDisk));
}

bool an_old_copy_is_believed_after_a_restart() {
  DiskEpochs before{{}};
  EXPECT_FALSE(before.note(announced(9, {300})));
  DiskEpochs epochs{{*before.known(kDisk)}};
  (void)epochs.note(announced(5, {400}));
  (void)epochs.note(announced(5, {400}));
  return !epochs.rolled_back(kDisk);
}
TEST(DiskEpochs, StoredEpochsOutliveTheProcess) {
  EXPECT_FALSE(an_old_copy_is_believed_after_a_restart());
  const MutantGuard guard("kForgetEpochs");
  EXPECT_TRUE(an_old_copy_is_believed_after_a_restart());
}

// With a slow link, each greeting is already outdated when it arrives, because this node has learned of a
// later epoch in another way.
TEST(DiskEpochs, AnAnswerOlderThanTheQuestionProvesNothing) {
  DiskEpochs epochs{{}};
  EXPECT_FALSE(epochs.note(announced(5, {200})));
  EXPECT_FALSE(epochs.hear({kDisk, 6, 200}));
  EXPECT_TRUE(epochs.note(announced(5, {200}))) << "said before it began its sixth life";
  EXPECT_FALSE(epochs.hear({kDisk, 7, 200}));
  EXPECT_TRUE(epochs.note(announced(6, {200}))) << "the answer is as new as what was known when it was asked";
  EXPECT_FALSE(epochs.rolled_back(kDisk));
  EXPECT_TRUE(epochs.is_suspected(kDisk));
  EXPECT_FALSE(epochs.note(announced(7, {200})));
  EXPECT_FALSE(epochs.is_suspected(kDisk));
  EXPECT_TRUE(epochs.note(announced(6, {200})));
  EXPECT_FALSE(epochs.note(announced(6, {200}))) << "it was asked when the seventh was known";
  EXPECT_TRUE(epochs.rolled_back(kDisk));
}

TEST(DiskEpochs, ThereIsALimit) {
  DiskEpochs epochs{{}};
  for (uint64_t i = 1; i <= 3 * limits::kDiskEpochsMax; ++i)
    EXPECT_FALSE(epochs.note(announced(1, {i}, Incarnation{i})));
}

TEST(DiskEpochs, ARolledBackNodeIsToldAtIntervals) {
  DiskEpochs epochs{{}};
  epochs.distrust(kDisk);
  EXPECT_TRUE(epochs.tell(kDisk, Instant{1}));
  EXPECT_FALSE(epochs.tell(kDisk, Instant{2}));
  EXPECT_TRUE(epochs.tell(kDisk, Instant{1} + limits::kDiskRolledBackInterval));
}

TEST(DiskEpochs, NewsChangesTheVersionSoThatItIsStored) {
  DiskEpochs epochs{{}};
  std::set<uint64_t> versions{epochs.version()};
  for (const DiskEpoch& news : {DiskEpoch{kDisk, 5, 200}, {kDisk, 6, 200}, {kDisk, 7, 300}}) {
    (void)epochs.hear(news);
    EXPECT_EQ(epochs.known(kDisk), news);
    EXPECT_TRUE(versions.insert(epochs.version()).second);
  }
  (void)epochs.note(announced(7, {300, 350}));
  EXPECT_TRUE(versions.insert(epochs.version()).second);
}

TEST(OwnDiskEpoch, IsConfirmedOnlyByItsOwnNumbersAndToldOnceItIsDurable) {
  test::LoneRaft node;
  node.disk().hold_writes = true;
  EpochStore store(kDisk, 200, encode_epochs({4, false, {100}, {}}));
  (void)store.start();
  const auto begin_after = [&](const DiskEpoch& known) {
    node.act([&](Raft& raft, RaftOutput& out) {
      store.confirm(known, raft, out);
      store.begin_epoch(raft, out);
    });
    return store.record().epoch;
  };
  for (const DiskEpoch& other : {DiskEpoch{Incarnation{8}, 4, 200}, {kDisk, 3, 200}, {kDisk, 4, 150}})
    EXPECT_EQ(begin_after(other), 4U);
  EXPECT_EQ(begin_after({kDisk, 4, 100}), 5U) << "an earlier process of the epoch counts";
  EXPECT_EQ(node->hard_state().record, encode_epochs({5, false, {200}, {}}));
  store.persisted(node.disk().writes.back().id.prev());
  EXPECT_EQ(store.own(), (DiskEpoch{kDisk, 4, 200}));
  store.persisted(node.disk().writes.back().id);
  EXPECT_EQ(store.own(), (DiskEpoch{kDisk, 5, 200}));
}

}  // namespace
}  // namespace patronus::disk_epochs_test
