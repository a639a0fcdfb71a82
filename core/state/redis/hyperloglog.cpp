#include "core/state/redis/hyperloglog.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kHllMagic = "HYLL";
constexpr size_t kHllEncodingAt = 4;
constexpr char kHllDense = 0;
constexpr char kHllSparse = 1;
constexpr size_t kHllCountAt = 8;
constexpr size_t kHllHeaderBytes = 16;
constexpr size_t kHllRegisterBits = 6;
constexpr size_t kHllDenseBytes = kHllHeaderBytes + HyperLogLog::kRegisters * kHllRegisterBits / 8;
// Redis's default of hll-sparse-max-bytes.
constexpr size_t kHllSparseBytesMax = 3'000;
constexpr uint8_t kHllSparseValueMax = 32;
constexpr size_t kHllShortZerosMax = 64;
constexpr size_t kHllValueRunMax = 4;
// The bits of a hash that don't choose the register.
constexpr size_t kHllRankBits = 50;
constexpr uint64_t kHllSeed = 0xadc83b19;

// Loops over all registers handle eight at a time, one in each byte of a 64-bit word.
constexpr size_t kHllGroup = 8;
constexpr size_t kHllGroupBytes = kHllGroup * kHllRegisterBits / 8;

// From six bits for each register to eight.
uint64_t spread(uint64_t group) {
  group = (group & 0xff'ffffU) | (group << 8U & 0x00ff'ffff'0000'0000U);
  group = (group & 0x0000'0fff'0000'0fffU) | (group << 4U & 0x0fff'0000'0fff'0000U);
  return (group & 0x003f'003f'003f'003fU) | (group << 2U & 0x3f00'3f00'3f00'3f00U);
}

uint64_t squeezed(uint64_t group) {
  group = (group & 0x003f'003f'003f'003fU) | (group >> 2U & 0x0fc0'0fc0'0fc0'0fc0U);
  group = (group & 0x0000'0fff'0000'0fffU) | (group >> 4U & 0x00ff'f000'00ff'f000U);
  return (group & 0xff'ffffU) | (group >> 8U & 0xffff'ff00'0000U);
}

// The maximum of each pair of bytes, which are all below 128.
uint64_t greater_bytes(uint64_t a, uint64_t b) {
  constexpr uint64_t kHighest = 0x8080'8080'8080'8080U;
  const uint64_t takes_a = ((((a | kHighest) - b) & kHighest) >> 7U) * 0xffU;
  return (a & takes_a) | (b & ~takes_a);
}

// MurmurHash64A by Austin Appleby.
uint64_t murmur_hash(std::string_view bytes, uint64_t seed) {
  constexpr uint64_t kMurmurFactor = 0xc6a4a7935bd1e995;
  const auto folded = [](uint64_t number) { return number ^ number >> 47U; };
  uint64_t hash = seed ^ bytes.size() * kMurmurFactor;
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads 8 bytes
    const auto word = load_little_endian<uint64_t>(bytes.data());
    hash = (hash ^ folded(word * kMurmurFactor) * kMurmurFactor) * kMurmurFactor;
  }
  for (size_t i = 0; i < bytes.size(); ++i) hash ^= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  if (!bytes.empty()) hash *= kMurmurFactor;
  return folded(folded(hash) * kMurmurFactor);
}

// The series sigma and tau are from Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
// sketches" (2017). They use only operations that IEEE 754 rounds exactly. Here x is less than 1.
double ertl_sigma(double x) {
  double sum = x;
  for (double weight = 1;; weight += weight) {
    x *= x;
    const double next = sum + x * weight;
    if (next == sum) return sum;
    sum = next;
  }
}

double ertl_tau(double x) {
  if (x == 0 || x == 1) return 0;
  double sum = 1 - x;
  for (double weight = 0.5;; weight *= 0.5) {
    x = std::sqrt(x);
    const double next = sum - (1 - x) * (1 - x) * weight;
    if (next == sum) return sum / 3;
    sum = next;
  }
}

// One run in the sparse encoding; empty if the length is 0.
std::string encoded_run(uint8_t value, size_t length) {
  if (length == 0) return "";
  const size_t stored = length - 1;
  PATRONUS_INVARIANT(
      value <= kHllSparseValueMax && length <= (value > 0 ? kHllValueRunMax : HyperLogLog::kRegisters),
      "a run fits the sparse encoding");
  if (value > 0) return {static_cast<char>(0x80U | (value - 1U) << 2U | stored)};
  if (length <= kHllShortZerosMax) return {static_cast<char>(stored)};
  return {static_cast<char>(0x40U | stored >> 8U), static_cast<char>(stored)};
}

}  // namespace

HyperLogLog::HyperLogLog() : bytes_(kHllMagic) {
  bytes_.resize(kHllHeaderBytes);
  bytes_[kHllEncodingAt] = kHllSparse;
  bytes_ += encoded_run(0, kRegisters);
}

std::optional<HyperLogLog> HyperLogLog::of(std::string_view bytes) {
  if (bytes.size() < kHllHeaderBytes || !bytes.starts_with(kHllMagic)) return std::nullopt;
  const char encoding = bytes[kHllEncodingAt];
  if (encoding != kHllSparse && (encoding != kHllDense || bytes.size() != kHllDenseBytes))
    return std::nullopt;
  HyperLogLog stored;
  stored.bytes_ = bytes;
  return stored;
}

HyperLogLog::Observation HyperLogLog::observe(std::string_view element) {
  const uint64_t hash = murmur_hash(element, kHllSeed);
  const int zeros = std::countr_zero(hash / kRegisters | uint64_t{1} << kHllRankBits);
  return {hash % kRegisters, static_cast<uint8_t>(zeros + 1)};
}

int64_t HyperLogLog::estimate(const Registers& registers) {
  std::array<uint32_t, size_t{1} << kHllRegisterBits> having{};  // the number of registers with each value
  // Most registers have one of a few values. Separate histograms keep consecutive increments from waiting for
  // each other.
  std::array<decltype(having), kHllGroup> by_place{};
  for (size_t first = 0; first < kRegisters; first += kHllGroup) {
    const auto group = load_little_endian<uint64_t>(reinterpret_cast<const char*>(&registers[first]));
    if (group == 0) {
      having[0] += kHllGroup;
      continue;
    }
#pragma GCC unroll 8
    for (size_t i = 0; i < kHllGroup; ++i) ++by_place[i][group >> (8 * i) & 0x3fU];
  }
  for (const auto& counts : by_place) std::ranges::transform(having, counts, having.begin(), std::plus<>());
  if (having[0] == kRegisters) return 0;
  constexpr double kAll = kRegisters;
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  double sum = kAll * ertl_tau((kAll - having[kHllRankBits + 1]) / kAll);
  for (size_t value = kHllRankBits; value > 0; --value) sum = (sum + having[value]) * 0.5;
  sum += kAll * ertl_sigma(having[0] / kAll);
  // Only forged registers give a count beyond 63 bits. Redis on x86-64 then returns this number.
  if (sum == 0 || kAlpha * kAll * kAll / sum >= 0x1p63) return INT64_MIN;
  return std::llround(kAlpha * kAll * kAll / sum);
}

bool HyperLogLog::is_dense() const { return bytes_[kHllEncodingAt] == kHllDense; }

std::optional<int64_t> HyperLogLog::cached_count() const {
  const auto count = static_cast<int64_t>(load_little_endian<uint64_t>(bytes_.data() + kHllCountAt));
  return count >= 0 ? std::optional(count) : std::nullopt;
}

void HyperLogLog::outdate_cached_count() {
  char& highest = bytes_[kHllHeaderBytes - 1];
  highest = static_cast<char>(static_cast<uint8_t>(highest) | 0x80U);
}

// A run of two bytes that is cut off ends with the string's final zero.
HyperLogLog::Run HyperLogLog::run_at(size_t at) const {
  const size_t first = static_cast<uint8_t>(bytes_[at]);
  if (first >= 0x80) return {static_cast<uint8_t>((first >> 2U & 0x1fU) + 1), (first & 3U) + 1, 1};
  if (first < 0x40) return {0, first + 1, 1};
  return {0, ((first & 0x3fU) << 8U | static_cast<uint8_t>(bytes_[at + 1])) + 1, 2};
}

// The last register is in one byte, which the string's final zero follows.
uint8_t HyperLogLog::dense_register(size_t index) const {
  const size_t bit = index * kHllRegisterBits;
  const auto both = load_little_endian<uint16_t>(bytes_.data() + kHllHeaderBytes + bit / 8);
  return static_cast<uint8_t>(both >> (bit % 8) & 0x3f);
}

void HyperLogLog::set_dense_register(size_t index, uint8_t value) {
  PATRONUS_INVARIANT(is_dense() && bytes_.size() == kHllDenseBytes && index < kRegisters,
                     "the dense encoding has all registers");
  const size_t bit = index * kHllRegisterBits;
  unsigned flipped = (unsigned{value} ^ dense_register(index)) << (bit % 8);
  for (size_t at = kHllHeaderBytes + bit / 8; flipped != 0; ++at, flipped >>= 8U)
    bytes_[at] = static_cast<char>(static_cast<uint8_t>(bytes_[at]) ^ flipped);
}

bool HyperLogLog::merge_into(Registers& registers) const {
  if (is_dense()) {
    // A group is read together with the two bytes before it, since there are none after the last one.
    const char* from = bytes_.data() + kHllHeaderBytes - 2;
    char* to = reinterpret_cast<char*>(registers.data());
    for (size_t first = 0; first < kRegisters; first += kHllGroup, from += kHllGroupBytes) {
      const uint64_t group = spread(load_little_endian<uint64_t>(from) >> 16U);
      store_little_endian(to + first, greater_bytes(group, load_little_endian<uint64_t>(to + first)));
    }
    return true;
  }
  size_t index = 0;
  for (size_t at = kHllHeaderBytes; at < bytes_.size();) {
    const Run run = run_at(at);
    if (index + run.length > kRegisters) return false;
    for (size_t i = index; run.value > 0 && i < index + run.length; ++i)
      registers[i] = std::max(registers[i], run.value);
    index += run.length;
    at += run.bytes;
  }
  return index == kRegisters;
}

std::string HyperLogLog::runs_as_text() const {
  std::string text;
  for (size_t at = kHllHeaderBytes; at < bytes_.size();) {
    const Run run = run_at(at);
    if (!text.empty()) text += ' ';
    text += run.value > 0 ? "v:" + std::to_string(run.value) + "," : run.bytes == 1 ? "z:" : "Z:";
    text += std::to_string(run.length);
    at += run.bytes;
  }
  return text;
}

bool HyperLogLog::make_dense() {
  if (is_dense()) return true;
  Registers registers{};
  if (!merge_into(registers)) return false;
  assign(registers);
  return true;
}

void HyperLogLog::assign(const Registers& registers) {
  bytes_.resize(kHllDenseBytes + 2);
  bytes_[kHllEncodingAt] = kHllDense;
  char* to = bytes_.data() + kHllHeaderBytes;
  for (size_t first = 0; first < kRegisters; first += kHllGroup, to += kHllGroupBytes)
    store_little_endian(
        to, squeezed(load_little_endian<uint64_t>(reinterpret_cast<const char*>(&registers[first]))));
  bytes_.resize(kHllDenseBytes);
}

HyperLogLog::Change HyperLogLog::raise(Observation seen) {
  if (const std::optional<Change> change = is_dense() ? std::nullopt : raise_sparse(seen)) return *change;
  if (!make_dense()) return Change::kCorrupt;
  if (dense_register(seen.index) >= seen.value) return Change::kNone;
  set_dense_register(seen.index, seen.value);
  return Change::kRaised;
}

std::optional<HyperLogLog::Change> HyperLogLog::raise_sparse(Observation seen) {
  if (seen.value > kHllSparseValueMax) return std::nullopt;
  size_t previous = kHllHeaderBytes;
  size_t at = kHllHeaderBytes;
  size_t before = seen.index;  // registers between the run's beginning and the one that is raised
  Run run;
  for (;; previous = std::exchange(at, at + run.bytes), before -= run.length) {
    if (at >= bytes_.size()) return Change::kCorrupt;
    run = run_at(at);
    if (before < run.length) break;
  }
  if (run.value >= seen.value) return Change::kNone;
  const std::string split = encoded_run(run.value, before) + encoded_run(seen.value, 1) +
                            encoded_run(run.value, run.length - before - 1);
  if (split.size() > run.bytes && bytes_.size() + split.size() - run.bytes > kHllSparseBytesMax)
    return std::nullopt;
  bytes_.replace(at, run.bytes, split);
  join_runs(previous);
  return Change::kRaised;
}

// Merges equal runs. Redis takes five steps from the run before a change; doing the same keeps the bytes
// identical.
void HyperLogLog::join_runs(size_t at) {
  for (int steps = 5; steps > 0 && at + 1 < bytes_.size(); --steps) {
    const Run run = run_at(at);
    const Run next = run.value > 0 ? run_at(at + 1) : Run{};
    if (run.value > 0 && next.value == run.value && run.length + next.length <= kHllValueRunMax) {
      bytes_.replace(at, 2, encoded_run(run.value, run.length + next.length));
    } else {
      at += run.bytes;
    }
  }
}

}  // namespace patronus::redis
