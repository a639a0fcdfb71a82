// The snapshot format: rows are decoded unchanged, however the bytes are split; equal rows give equal bytes;
// and damaged, truncated or foreign data is refused.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <map>
#include <string>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/base/result.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/limits.h"

namespace patronus::snapshot::snapshot_format_test {
namespace {

using Rows = std::map<std::string, std::string>;

CheckpointEnd end_at(uint64_t index) {
  Configuration configuration{{{1, 2}}, {{"a", Incarnation{3}, "a:1", "a:2", MemberState::kVoter}}};
  return {Base{Index{index}, Term{4}, {5, 6}, Index{1}, std::move(configuration)}, 77};
}

Rows some_rows(Random& random, uint64_t count) {
  Rows rows;
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t size = random.below(10) == 0 ? random.below(200'000) : random.below(300);
    rows["key " + std::to_string(random.below(1'000'000))] =
        std::string(size, static_cast<char>(random.below(256)));
  }
  return rows;
}

struct Encoded {
  std::string bytes;
  Snapshot snapshot;
};
Encoded encoded(const Rows& rows, uint64_t index = 9) {
  Encoded result;
  Encoder encoder(end_at(index), result.bytes);
  for (const auto& [key, value] : rows) encoder.add(key, value, result.bytes);
  encoder.finish(result.bytes);
  result.snapshot = encoder.snapshot();
  return result;
}

struct Decoded {
  Rows rows;
  std::optional<Error> fault;
  std::optional<CheckpointEnd> end;
  Snapshot snapshot;
};
Decoded decoded(std::string_view bytes, Random& random) {
  Decoded result;
  Decoder decoder([&](std::string_view key, std::string_view value) -> Result<> {
    result.rows.emplace(key, value);
    return {};
  });
  while (!bytes.empty() && !result.fault) {
    const size_t piece =
        std::min<size_t>(bytes.size(), 1 + random.below(random.below(4) == 0 ? 200'000 : 40));
    result.fault = decoder.feed(bytes.substr(0, piece)).failure();
    bytes.remove_prefix(piece);
  }
  if (!result.fault) result.fault = decoder.finish().failure();
  result.end = decoder.end();
  if (result.fault) return result;
  result.snapshot = decoder.snapshot();
  EXPECT_EQ(decoder.rows(), result.rows.size());
  return result;
}

RC_GTEST_PROP(SnapshotFormat, RowsComeBackAsTheyWere, (uint64_t seed)) {
  Random random(seed);
  const Rows rows = some_rows(random, random.below(60));
  const Encoded snapshot = encoded(rows);
  RC_ASSERT(snapshot.snapshot.bytes == snapshot.bytes.size());
  RC_ASSERT(snapshot.snapshot.index == Index{9});
  const Decoded back = decoded(snapshot.bytes, random);
  RC_ASSERT(!back.fault);
  RC_ASSERT(back.rows == rows);
  RC_ASSERT(back.end == end_at(9));
  RC_ASSERT(back.snapshot == snapshot.snapshot);
  RC_ASSERT(encoded(rows).bytes == snapshot.bytes);
}

RC_GTEST_PROP(SnapshotFormat, DamageIsSeen, (uint64_t seed)) {
  Random random(seed);
  const Rows rows = some_rows(random, 1 + random.below(20));
  std::string bytes = encoded(rows).bytes;
  switch (random.below(4)) {
    case 0:
      bytes.resize(random.below(bytes.size()));
      break;
    case 1:
      bytes += 'x';
      break;
    case 2:
      bytes.erase(random.below(bytes.size()), 1 + random.below(100));
      break;
    default:
      bytes[random.below(bytes.size())] ^= static_cast<char>(1 << random.below(8));
      break;
  }
  const Decoded back = decoded(bytes, random);
  RC_ASSERT(back.fault);
  for (const auto& [key, value] : back.rows) RC_ASSERT(rows.at(key) == value);
}

TEST(SnapshotFormat, EveryByteIsCheckedAndNeeded) {
  const std::string bytes = encoded({{"a", "1"}, {"b", ""}, {"c", "three"}}).bytes;
  Random random(1);
  for (size_t at = 0; at < bytes.size(); ++at) {
    std::string damaged = bytes;
    damaged[at] = static_cast<char>(damaged[at] ^ (1 << random.below(8)));
    EXPECT_TRUE(decoded(damaged, random).fault) << at;
    EXPECT_TRUE(decoded(bytes.substr(0, at), random).fault) << at;
  }
}

TEST(SnapshotFormat, ARowMayEndNearTheEndOfABlock) {
  Random random(1);
  for (size_t size = limits::kSnapshotBlockBytes - 50; size < limits::kSnapshotBlockBytes + 50; size += 3) {
    const Rows rows{{"a", std::string(size, 'v')}, {"b", ""}};
    const Decoded back = decoded(encoded(rows).bytes, random);
    EXPECT_TRUE(!back.fault && back.rows == rows) << size;
  }
}

TEST(SnapshotFormat, ARowAgainstWhichThereIsAReasonEndsTheReading) {
  const Encoded snapshot = encoded({{"a", "1"}, {"b", "2"}});
  size_t seen = 0;
  Decoder decoder([&](std::string_view, std::string_view) -> Result<> {
    ++seen;
    return Error::corrupt("not this one");
  });
  EXPECT_EQ(decoder.feed(snapshot.bytes).message(), "not this one");
  EXPECT_EQ(seen, 1U);
}

TEST(SnapshotFormat, AnyRowFits) {
  const std::string key(limits::kRowKeyBytesMax, 'k');
  const Rows rows{{key, std::string(limits::kEntryBytesMax, 'v')}};
  Random random(1);
  const Decoded back = decoded(encoded(rows).bytes, random);
  EXPECT_FALSE(back.fault);
  EXPECT_EQ(back.rows, rows);
}

}  // namespace
}  // namespace patronus::snapshot::snapshot_format_test
