// The replicated state as rows. A checkpoint that takes the changed rows piece by piece, while more is
// applied, equals the state at its start. A state loaded from its rows equals the original.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/store.h"
#include "tests/core/state/state_life.h"

namespace patronus::rows_test {
namespace {

using namespace state_life;

void put_into(CheckpointStore& checkpoint_store, std::vector<Row>&& rows) {
  for (Row& row : rows) {
    if (row.value) {
      checkpoint_store.insert_or_assign(std::move(row.key), row.value->text());
    } else {
      checkpoint_store.erase(row.key);
    }
  }
}

// Low limits, so that some responses are dropped early and some writes are refused.
constexpr ResponseLimits kFewResponses{3'000, 60'000};

// The checkpoint store equals for_each_row() of the state at the start of the checkpoint, however much is
// applied while its rows are taken.
RC_GTEST_PROP(Rows, ChangedRowsKeepACheckpointCurrent, (uint64_t seed)) {
  Life life(seed);
  Store store;
  store.set_response_limits(kFewResponses);
  CheckpointStore checkpoint_store;
  for (int round = 0; round < 12; ++round) {
    live(life, store, life.pick(60));
    // Sometimes the checkpoint store is lost and written again completely.
    const bool is_lost = life.pick(4) == 0;
    if (store.begin_copy(CopyTo::kCheckpoint, is_lost)) checkpoint_store.clear();
    const CheckpointStore expected = checkpoint_of(store);
    bool more = true;
    while (more) {
      std::vector<Row> rows;
      more = store.take_rows(CopyTo::kCheckpoint, {1 + life.pick(6), 1 + life.pick(500)}, rows);
      put_into(checkpoint_store, std::move(rows));
      live(life, store, life.pick(3));
    }
    const bool same = checkpoint_store == expected;
    RC_ASSERT(same);
  }
  RC_TAG(store.accounts().session_count() > 0 ? "sessions" : "no sessions");
  RC_TAG(store.members().wanted().size() > 3 ? "members" : "founders");
  RC_TAG(!store.staging().last()                                   ? "no restore"
         : store.staging().last()->stage == RestoreStage::kDone    ? "restored"
         : store.staging().last()->stage == RestoreStage::kStaging ? "staging"
                                                                   : "given up");
}

RC_GTEST_PROP(Rows, ALoadedStateIsTheSame, (uint64_t seed)) {
  Life life(seed);
  Store store;
  store.set_response_limits(kFewResponses);
  live(life, store, life.pick(400));
  Result<Store> loaded = load(store.base(), checkpoint_of(store), store.hash());
  if (!loaded.ok()) RC_FAIL(loaded.message());
  auto& twin = *loaded;
  twin.set_response_limits(kFewResponses);
  RC_ASSERT(twin.base() == store.base());
  RC_ASSERT(twin.bytes() == store.bytes());
  RC_ASSERT(twin.keys() == store.keys());
  RC_ASSERT(twin.staging().bytes() == store.staging().bytes());
  // The loaded state has no changes to write, and continues like the original.
  twin.begin_copy(CopyTo::kCheckpoint);
  std::vector<Row> rows;
  RC_ASSERT(!twin.take_rows(CopyTo::kCheckpoint, {1, 1}, rows));
  RC_ASSERT(rows.empty());
  for (int i = 0; i < 200; ++i) {
    const Entry entry = life.next(store);
    RC_ASSERT(store.apply(entry).result == twin.apply(entry).result);
    RC_ASSERT(store.hash() == twin.hash());
    RC_ASSERT(store.bytes() == twin.bytes());
  }
  const bool same = checkpoint_of(store) == checkpoint_of(twin);
  RC_ASSERT(same);
  RC_ASSERT(store.history().changes == twin.history().changes);
  RC_ASSERT(store.members().wanted() == twin.members().wanted());
  RC_ASSERT(store.members().configuration() == twin.members().configuration());
}

}  // namespace
}  // namespace patronus::rows_test
