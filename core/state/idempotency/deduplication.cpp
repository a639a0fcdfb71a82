#include "core/state/idempotency/deduplication.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

// One fact about a window: its floor, or an applied number at or above it. The hash is the sum of all facts.
uint64_t fact(char kind, Incarnation incarnation, uint64_t number) {
  char bytes[17];
  bytes[0] = kind;
  for (size_t i = 0; i < 8; ++i) {
    bytes[1 + i] = static_cast<char>((incarnation.value >> (8 * i)) & 0xff);
    bytes[9 + i] = static_cast<char>((number >> (8 * i)) & 0xff);
  }
  return hash64({bytes, sizeof(bytes)});
}

}  // namespace

Deduplication::Verdict Deduplication::note(const Origin& origin, protocol::Version version) {
  const auto at = windows_.find(origin.incarnation);
  if (at == windows_.end()) return Verdict::kRefused;
  Window& window = at->second;
  const uint64_t offset = origin.sequence - window.floor;
  if (origin.sequence < window.floor || (offset < window.applied.size() && window.applied[offset])) {
    return MUTANT(kNoDeduplication) ? Verdict::kFirst : Verdict::kRepeated;
  }
  if (!MUTANT(kForgetWindowRow) && std::exchange(window.touched, changes_.mark()) != changes_.mark())
    touch(origin.incarnation);
  if (origin.resolved_below > window.floor) {
    hash_ +=
        fact('f', origin.incarnation, origin.resolved_below) - fact('f', origin.incarnation, window.floor);
    forget(origin.incarnation, window, origin.resolved_below - window.floor);
    PATRONUS_INVARIANT(window.applied.empty() || window.applied.back(),
                       "a window ends with an applied write");
    window.floor = origin.resolved_below;
  }
  if (origin.sequence - window.floor >= window_of(version)) return Verdict::kRefused;
  add(origin.incarnation, window, origin.sequence - window.floor);
  return Verdict::kFirst;
}

void Deduplication::add(Incarnation origin, Window& window, uint64_t offset) {
  while (window.applied.size() <= offset) window.applied.push_back(false);
  PATRONUS_INVARIANT(!window.applied[offset], "a write is recorded once");
  window.applied[offset] = true;
  hash_ += fact('a', origin, window.floor + offset);
}

void Deduplication::forget(Incarnation origin, Window& window, uint64_t count) {
  for (uint64_t offset = 0; offset < count && !window.applied.empty(); ++offset) {
    if (window.applied.front()) hash_ -= fact('a', origin, window.floor + offset);
    window.applied.pop_front();
  }
}

void Deduplication::set_origins(const std::vector<Incarnation>& origins) {
  for (auto at = windows_.begin(); at != windows_.end();) {
    if (std::ranges::find(origins, at->first) != origins.end()) {
      ++at;
      continue;
    }
    touch(at->first);
    hash_ -= fact('f', at->first, at->second.floor);
    forget(at->first, at->second, at->second.applied.size());
    at = windows_.erase(at);
  }
  for (const Incarnation origin : origins) {
    if (windows_.contains(origin)) continue;
    touch(origin);
    windows_.emplace(origin, Window{});
    hash_ += fact('f', origin, 1);
  }
}

RowValue Deduplication::encoded(const Window& window) {
  RowValue value;
  Writer out(value.head);
  out.u64(window.floor);
  const std::deque<bool>& applied = window.applied;
  const size_t listed = std::min(applied.size(), limits::kWritesInFlightMax);
  out.u32(static_cast<uint32_t>(
      std::count(applied.begin(), applied.begin() + static_cast<std::ptrdiff_t>(listed), true)));
  for (size_t offset = 0; offset < listed; ++offset) {
    if (applied[offset]) out.u64(window.floor + offset);
  }
  for (size_t offset = listed; offset < applied.size(); offset += 8) {
    unsigned bits = 0;
    for (size_t bit = 0; bit < 8 && offset + bit < applied.size(); ++bit)
      bits |= applied[offset + bit] ? 1U << bit : 0;
    out.u8(static_cast<uint8_t>(bits));
  }
  return value;
}

std::optional<std::string> Deduplication::key_after(std::string_view key) const {
  const auto next = windows_.upper_bound(Incarnation{row_number(key).value_or(0)});
  return next == windows_.end() ? std::nullopt : std::optional(row_key(RowKind::kWindow, next->first.value));
}

std::optional<RowValue> Deduplication::row(std::string_view key) const {
  const auto at = windows_.find(Incarnation{row_number(key).value_or(0)});
  if (at == windows_.end()) return std::nullopt;
  return encoded(at->second);
}

std::optional<std::string> Deduplication::load_row(std::string_view key, std::string_view value,
                                                   const Loading&) {
  constexpr const char* kNoSense = "a deduplication window makes no sense";
  const Incarnation origin{row_number(key).value_or(0)};
  Reader in(value);
  Window window;
  window.floor = in.u64();
  for (size_t left = in.count(limits::kWritesInFlightMax, 8); left > 0; --left) {
    const uint64_t sequence = in.u64();
    const uint64_t offset = sequence - window.floor;
    if (sequence < window.floor || offset >= limits::kWritesInFlightMax || offset < window.applied.size())
      return kNoSense;
    add(origin, window, offset);
  }
  const std::string_view bits = in.raw(in.remaining());
  if (!origin || !in.done() || window.floor == 0 || bits.ends_with('\0') ||
      limits::kWritesInFlightMax + 8 * bits.size() > limits::kWideWindowWrites)
    return kNoSense;
  for (size_t bit = 0; bit < 8 * bits.size(); ++bit) {
    if ((static_cast<uint8_t>(bits[bit / 8]) & 1U << bit % 8) != 0)
      add(origin, window, limits::kWritesInFlightMax + bit);
  }
  if (windows_.size() >= limits::kWindowsMax + limits::kReplicasMax)
    return "there are too many deduplication windows";
  hash_ += fact('f', origin, window.floor);
  windows_.emplace(origin, std::move(window));
  return std::nullopt;
}

}  // namespace patronus
