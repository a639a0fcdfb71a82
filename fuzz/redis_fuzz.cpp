// Random bytes from a Redis client. The commands must not depend on how the bytes are split. Each is applied
// to a state, whose rows must then give the same state again.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/raft/configuration.h"
#include "core/state/redis/hyperloglog.h"
#include "core/state/store.h"
#include "io/protocols/resp/request_reader.h"

namespace {

using namespace patronus;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

constexpr redis::RequestLimits kLimits{2'000, 50};
constexpr int64_t kWallMs = 1'700'000'000'000;

struct OwnedRequest {
  std::vector<std::string> words;
  bool is_too_large = false;
};

std::vector<OwnedRequest> requests_in(std::string_view bytes, size_t piece, bool is_trusted) {
  redis::RequestReader reader(kLimits);
  if (is_trusted) reader.trust();
  std::vector<OwnedRequest> all;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    reader.feed(bytes.substr(at, piece));
    while (const std::optional<redis::Request> request = reader.next()) {
      require(!request->words.empty() && request->words.size() <= kLimits.words_max);
      all.push_back({{request->words.begin(), request->words.end()}, request->is_too_large});
    }
  }
  if (!reader.fault().empty()) all.push_back({{reader.fault()}, true});
  return all;
}

WriteResult apply_to(Store& store, WriteOp op) {
  const uint64_t number = store.applied().value;
  bool is_valid = false;
  const Blob command(encode_command({{Incarnation{1}, number, number}, {}, std::move(op)}, &is_valid));
  require(is_valid);
  const Stamp stamp{static_cast<int64_t>(number) * 100, kWallMs};
  const Applied applied = store.apply({Index{number + 1}, Term{1}, EntryKind::kCommand, stamp, command});
  require(!applied.is_malformed);
  return applied.result;
}

void try_command(const OwnedRequest& request, Store& store) {
  std::string packed;
  redis::pack(packed, request.words);
  const redis::Unit unit{0, Blob(packed)};
  require(apply_to(store, RedisOp{"redis", false, 3, {unit}}).units.size() == 1);
}

// Clients can store any bytes in a HyperLogLog.
void try_hyperloglog(std::string_view runs) {
  std::optional<redis::HyperLogLog> stored =
      redis::HyperLogLog::of(redis::HyperLogLog().bytes().substr(0, 16).append(runs));
  redis::HyperLogLog::Registers expected{};
  const bool is_valid = stored->merge_into(expected);
  const redis::HyperLogLog::Observation seen = redis::HyperLogLog::observe(runs);
  const bool is_corrupt = stored->raise(seen) == redis::HyperLogLog::Change::kCorrupt;
  (void)stored->runs_as_text();
  if (!is_valid) return;
  expected[seen.index] = std::max(expected[seen.index], seen.value);
  redis::HyperLogLog::Registers found{};
  require(!is_corrupt && stored->make_dense() && stored->merge_into(found) && found == expected);
  (void)redis::HyperLogLog::estimate(found);
}

void try_commands(const std::vector<OwnedRequest>& requests) {
  Store store;
  const Configuration alone{{{1, 2}}, {{"a", Incarnation{1}, "a:1", "a:2", MemberState::kVoter}}};
  store.apply({Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(alone))});
  apply_to(store, RaiseVersionOp{protocol::kNewest});
  for (const OwnedRequest& request : requests) try_command(request, store);
  StoreLoader loader(store.base());
  store.for_each_row(
      [&](std::string_view key, const RowValue& value) { require(loader.add(key, value.text()).ok()); });
  require(std::move(loader).finish(store.hash()).ok());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const bool is_trusted = data[0] % 2 == 0;
  const std::vector<OwnedRequest> whole = requests_in(bytes, std::max<size_t>(bytes.size(), 1), is_trusted);
  const std::vector<OwnedRequest> cut = requests_in(bytes, 1 + data[0] / 2, is_trusted);
  require(whole.size() == cut.size());
  for (size_t i = 0; i < whole.size(); ++i)
    require(whole[i].words == cut[i].words && whole[i].is_too_large == cut[i].is_too_large);
  try_commands(whole);
  try_hyperloglog(bytes);
  return 0;
}
