// Rows that can't be loaded are refused with a reason, and rows are taken in bounded pieces.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/store.h"
#include "tests/core/state/state_life.h"

namespace patronus::rows_order_test {
namespace {

using namespace state_life;

RC_GTEST_PROP(RowsRead, GarbageIsRefusedWithAReason, (uint64_t seed)) {
  Life life(seed);
  Store store;
  live(life, store, 1 + life.pick(300));
  CheckpointStore checkpoint_store = checkpoint_of(store);
  auto victim = checkpoint_store.begin();
  std::advance(victim, static_cast<std::ptrdiff_t>(life.pick(checkpoint_store.size())));
  switch (life.pick(5)) {
    case 0:
      checkpoint_store.erase(victim);
      break;
    case 1:
      victim->second = *rc::gen::arbitrary<std::string>();
      break;
    case 2:
      victim->second.resize(life.pick(victim->second.size() + 1));
      break;
    case 3:
      if (victim->second.empty()) return;
      victim->second[life.pick(victim->second.size())] ^= static_cast<char>(1 << life.pick(8));
      break;
    default: {
      auto node = checkpoint_store.extract(victim);
      node.key()[life.pick(node.key().size())] ^= static_cast<char>(1 << life.pick(8));
      checkpoint_store.insert(std::move(node));
    }
  }
  const Result<Store> loaded = load(store.base(), checkpoint_store, store.hash());
  if (loaded.ok()) {
    const bool same = checkpoint_of(*loaded) == checkpoint_of(store);
    RC_ASSERT(same);
  } else {
    RC_ASSERT(!loaded.message().empty());
  }
}

TEST(RowsRead, AnythingAtAllIsRefused) {
  rc::check([](const std::vector<std::pair<std::string, std::string>>& rows) {
    StoreLoader loader(Base{});
    for (const auto& [key, value] : rows) {
      if (!loader.add(key, value).ok()) return;
    }
    (void)std::move(loader).finish(0);
  });
}

TEST(RowsRead, MustBeInOrder) {
  StoreLoader loader(Base{Index{9}, Term{1}, {}, {}, {}});
  const std::string one = row_key(RowKind::kKey, std::string_view("n\0a", 3));
  CheckpointStore value;
  RowValue record;
  Writer out(record.head);
  for (int i = 0; i < 3; ++i) out.u64(1);
  out.bytes("");
  EXPECT_EQ(loader.add(one, record.head).message(), "");
  EXPECT_EQ(loader.add(one, record.head).message(), "rows are not in order");
}

// A value of one megabyte is a row that is taken alone. Its bytes are shared with the state.
TEST(RowsRead, AreTakenWithinABudgetButAtLeastOne) {
  Life life(1);
  Store store;
  live(life, store, 1);
  for (uint64_t i = 1; i <= 3; ++i) {
    const Command put{
        {Incarnation{2}, i, 1},
        {},
        PutOp{"n", "k" + std::to_string(i), Blob(std::string(limits::kValueBytesMax, 'x')), "", {}}};
    (void)store.apply({store.applied().next(), Term{1}, EntryKind::kCommand, {}, Blob(encode_command(put))});
  }
  store.begin_copy(CopyTo::kCheckpoint);
  size_t pieces = 0;
  bool more = true;
  while (more) {
    std::vector<Row> rows;
    more = store.take_rows(CopyTo::kCheckpoint, {100, 1000}, rows);
    ++pieces;
    size_t large = 0;
    for (const Row& row : rows) large += row.value && row.value->size() > limits::kValueBytesMax ? 1U : 0U;
    EXPECT_LE(large, 1U);
  }
  EXPECT_GE(pieces, 3U);
}

TEST(RowsRead, ABaseSurvivesItsEncoding) {
  rc::check([](uint64_t seed) {
    Life life(seed);
    Store store;
    live(life, store, life.pick(100));
    std::string bytes;
    Writer out(bytes);
    encode(out, store.base());
    Reader in(bytes);
    RC_ASSERT(decode_base(in) == store.base());
    RC_ASSERT(in.done());
    Reader cut(std::string_view(bytes).substr(0, life.pick(bytes.size())));
    (void)decode_base(cut);
    RC_ASSERT(!cut.ok());
  });
}

}  // namespace
}  // namespace patronus::rows_order_test
