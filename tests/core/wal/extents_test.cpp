// Entries are read back from their places, and a log is recovered with one segment in memory.
#include "core/wal/extents.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/core/wal/wal_history.h"

namespace patronus::wal::extents_test {
namespace {

using namespace wal_history;

std::optional<std::vector<Entry>> read_back(Disk& disk, const Extent& extent) {
  const auto& [segment, begin, end] = extent.place;
  return read_extent(extent, disk.at(segment).substr(begin, end - begin), kDirectory);
}

RC_GTEST_PROP(Extents, HaveTheEntriesThatWereNotReplaced, ()) {
  History history;
  history.write_some(*rc::gen::inRange<size_t>(1, 30));
  std::vector<SegmentBytes> headers;
  for (uint64_t segment = 1; segment <= history.disk.last(); ++segment)
    headers.push_back(
        {segment, std::string_view(history.disk.at(segment)).substr(0, limits::kWalSegmentHeaderBytes)});
  std::string only;
  const Recovered log =
      recover(headers, [&](uint64_t segment) -> std::string_view { return only = history.disk.at(segment); });
  RC_ASSERT(log.entries.empty());
  RC_ASSERT(log.position == history.disk.recovered().position);
  std::vector<Entry> entries;
  for (const Extent& extent : log.extents.all()) {
    const std::vector<Entry> own = read_back(history.disk, extent).value();
    entries.insert(entries.end(), own.begin(), own.end());
  }
  RC_ASSERT(entries == history.kept.entries);

  const Index checkpointed{*rc::gen::inRange<uint64_t>(0, entries.size() + 1)};
  const StoredLog stored = log.extents.stored_before(checkpointed, *rc::gen::inRange<size_t>(0, 2'000));
  RC_ASSERT(stored.empty() || stored.last() < checkpointed);
  for (Index index{1}; index <= stored.last(); index = index.next())
    RC_ASSERT(stored.term_at(index) == entries[index.value - 1].term);
}

RC_GTEST_PROP(Extents, AreNotReadFromDamagedBytes, ()) {
  History history;
  const Write write = history.write({history.persist("value")});
  const Extent extent = history.disk.recovered().extents.all().back();
  history.disk.at(write.segment)[write.offset + *rc::gen::inRange<size_t>(0, meant_bytes(write))] ^= 1;
  RC_ASSERT(!read_back(history.disk, extent).has_value());
}

}  // namespace
}  // namespace patronus::wal::extents_test
