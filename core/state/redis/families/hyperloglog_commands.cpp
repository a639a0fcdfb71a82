// Commands that estimate how many different elements were added to a string (hyperloglog.h).
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "core/base/protocol.h"
#include "core/state/redis/call.h"
#include "core/state/redis/hyperloglog.h"
#include "core/state/redis/stored_string.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kCorruptHll = "INVALIDOBJ Corrupted HLL object detected";
// The work of reading, writing or counting all registers.
constexpr uint64_t kHllPassWork = 1'000;

// The HyperLogLog of a key; an empty one if the key is missing.
struct OpenedHll {
  OpenedHll(Call& c, std::string_view its_key) : key(its_key) {
    StoredString stored(c, key);
    if (!stored.exists()) return;
    item = stored.value().item;
    c.spend(0, stored.size());
    std::optional<HyperLogLog> read = HyperLogLog::of(stored.text());
    if (!read) fail("WRONGTYPE Key is not a valid HyperLogLog string value.");
    hll = std::move(*read);
  }
  void save(Call& c) const { change_string(c, key, item, hll.bytes()); }

  std::string_view key;
  Item item;
  HyperLogLog hll;
};

bool raise_register(Call& c, HyperLogLog& hll, HyperLogLog::Observation seen) {
  c.spend(1, hll.is_dense() ? 0 : hll.bytes().size());
  const HyperLogLog::Change change = hll.raise(seen);
  if (change == HyperLogLog::Change::kCorrupt) fail(kCorruptHll);
  return change == HyperLogLog::Change::kRaised;
}

void merge_registers(Call& c, const HyperLogLog& hll, HyperLogLog::Registers& registers) {
  c.spend(hll.is_dense() ? kHllPassWork : 1, hll.bytes().size());
  if (!hll.merge_into(registers)) fail(kCorruptHll);
}

// True if it was sparse.
bool convert_to_dense(Call& c, HyperLogLog& hll) {
  if (hll.is_dense()) return false;
  c.spend(kHllPassWork);
  if (!hll.make_dense()) fail(kCorruptHll);
  return true;
}

int64_t estimate_count(Call& c, const HyperLogLog::Registers& registers) {
  c.spend(kHllPassWork);
  return HyperLogLog::estimate(registers);
}

void pfadd(Call& c) {
  OpenedHll opened(c, c[1]);
  bool has_changed = !opened.item;
  // Repeated elements need no second search in the runs.
  HyperLogLog::Registers raised{};
  for (const std::string_view element : c.from(2)) {
    c.spend(1, element.size());
    const HyperLogLog::Observation seen = HyperLogLog::observe(element);
    if (raised[seen.index] >= seen.value) continue;
    raised[seen.index] = seen.value;
    has_changed |= raise_register(c, opened.hll, seen);
  }
  if (has_changed) {
    opened.hll.outdate_cached_count();
    opened.save(c);
    c.notify('$', "pfadd", c[1]);
  }
  c.number(has_changed ? 1 : 0);
}

// It is a read, so it doesn't store the count in the header as Redis does.
void pfcount(Call& c) {
  HyperLogLog::Registers registers{};
  for (const std::string_view key : c.from(1)) {
    const OpenedHll opened(c, key);
    if (const std::optional<int64_t> cached = opened.hll.cached_count(); cached && c.count() == 2)
      return c.out.number(*cached);
    merge_registers(c, opened.hll, registers);
  }
  c.out.number(estimate_count(c, registers));
}

void pfmerge(Call& c) {
  OpenedHll destination(c, c[1]);
  HyperLogLog::Registers registers{};
  merge_registers(c, destination.hll, registers);
  for (const std::string_view key : c.from(2)) {
    const OpenedHll source(c, key);
    merge_registers(c, source.hll, registers);
    if (source.hll.is_dense()) convert_to_dense(c, destination.hll);
  }
  c.spend(kHllPassWork);
  if (destination.hll.is_dense()) {
    c.spend(registers.size() - static_cast<size_t>(std::ranges::count(registers, 0)));
    destination.hll.assign(registers);
  } else {
    for (size_t i = 0; i < registers.size(); ++i) {
      if (registers[i] > 0) raise_register(c, destination.hll, {i, registers[i]});
    }
  }
  destination.hll.outdate_cached_count();
  destination.save(c);
  c.notify('$', "pfadd", c[1]);
  c.out.ok();
}

void pfdebug(Call& c) {
  OpenedHll opened(c, c[2]);
  if (!opened.item) fail("ERR The specified key does not exist");
  if (c.is(1, "encoding")) return c.out.simple(opened.hll.is_dense() ? "dense" : "sparse");
  if (c.is(1, "decode")) {
    if (opened.hll.is_dense()) fail("ERR HLL encoding is not sparse");
    c.spend(opened.hll.bytes().size() * limits::kRedisVisitWork);
    return c.text(opened.hll.runs_as_text());
  }
  if (!c.is(1, "todense") && !c.is(1, "getreg"))
    fail("ERR Unknown PFDEBUG subcommand '" + std::string(c[1].substr(0, 128)) + "'");
  const bool was_sparse = convert_to_dense(c, opened.hll);
  if (was_sparse) opened.save(c);
  if (c.is(1, "todense")) return c.number(was_sparse ? 1 : 0);
  HyperLogLog::Registers registers{};
  merge_registers(c, opened.hll, registers);
  c.spend(registers.size());
  c.out.array(registers.size());
  for (const uint8_t value : registers) c.number(value);
}

// Both encodings must have the same registers, and the estimate must be within 5 %.
void pfselftest(Call& c) {
  HyperLogLog sparse;
  HyperLogLog dense;
  convert_to_dense(c, dense);
  int64_t added = 0;
  for (const int64_t count : {1, 10, 100, 1'000, 10'000}) {
    for (; added < count; ++added) {
      const HyperLogLog::Observation seen = HyperLogLog::observe(std::to_string(added));
      raise_register(c, sparse, seen);
      raise_register(c, dense, seen);
    }
    HyperLogLog::Registers of_sparse{};
    HyperLogLog::Registers of_dense{};
    merge_registers(c, sparse, of_sparse);
    merge_registers(c, dense, of_dense);
    if (of_sparse != of_dense || std::abs(estimate_count(c, of_dense) - count) > count / 20)
      fail("TESTFAILED with " + std::to_string(count) + " elements");
  }
  c.out.ok();
}

constexpr CommandInfo kHyperLogLogCommands[] = {
    {"pfadd", pfadd, -2, kAdds, kOneKey, "Adds elements to a HyperLogLog", protocol::kBitmaps},
    {"pfcount", pfcount, -2, kReads, kAllKeys, "Estimates how many different elements were added",
     protocol::kBitmaps},
    {"pfdebug", pfdebug, 3, kAdds, kSubcommandKey, "Shows or changes the encoding of a HyperLogLog",
     protocol::kBitmaps, "getreg decode encoding todense"},
    {"pfmerge", pfmerge, -2, kAdds, kAllKeys, "Adds the elements of other HyperLogLogs", protocol::kBitmaps},
    {"pfselftest", pfselftest, 1, kReads, kNoKeys, "Checks the encodings and the estimate",
     protocol::kBitmaps},
};

}  // namespace

std::span<const CommandInfo> hyperloglog_commands() { return kHyperLogLogCommands; }

}  // namespace patronus::redis
