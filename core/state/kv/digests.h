// Speeds up searches in a sorted array of keys. A key's lead is its first sort criterion, as bytes. Its
// digest is a few bytes of the lead, taken after the prefix that all keys in the array share. Digests are
// stored contiguously, so a search reads them instead of the keys, each of which would cause a cache miss.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace patronus {

// The first sort criterion of a key, as bytes. If key a is less than key b, the lead of a is not greater than
// the lead of b.
class Lead {
 public:
  explicit Lead(std::string_view text) : bytes_(text) {}
  explicit Lead(uint64_t number) : bytes_(number_.data(), number_.size()) {
    for (size_t i = number_.size(); i > 0; --i, number >>= 8U) number_[i - 1] = static_cast<char>(number);
  }
  Lead(const Lead&) = delete;
  Lead& operator=(const Lead&) = delete;
  ~Lead() = default;

  [[nodiscard]] std::string_view bytes() const { return bytes_; }
  [[nodiscard]] std::string_view shared_with(const Lead& other) const {
    return {bytes_.begin(), std::ranges::mismatch(bytes_, other.bytes_).in1};
  }

 private:
  std::array<char, sizeof(uint64_t)> number_{};
  std::string_view bytes_;
};

// Reserves capacity for one more element. Doubling would leave a third of the capacity unused. Smaller steps
// would pass through more of the allocator's size classes, and leave half-used pages in each.
template <typename T>
void grow_tightly(std::vector<T>& all) {
  constexpr size_t kGrowthStep = 32;
  if (all.size() == all.capacity()) all.reserve(all.size() + std::clamp<size_t>(all.size(), 1, kGrowthStep));
}

template <typename Digest>
class Digests {
 public:
  [[nodiscard]] bool empty() const { return all_.empty(); }
  [[nodiscard]] size_t size() const { return all_.size(); }
  [[nodiscard]] std::string_view prefix() const { return prefix_; }

  // The range [first, second) of keys that have the same digest as this lead, so that only a full comparison
  // can order them. Keys before the range are less, and keys after it are greater.
  [[nodiscard]] std::pair<size_t, size_t> ties(const Lead& lead) const {
    if (const int order = lead.bytes().substr(0, prefix_.size()).compare(prefix_); order != 0)
      return order < 0 ? std::pair<size_t, size_t>() : std::pair(all_.size(), all_.size());
    const Digest digest = digest_of(lead);
    const size_t first = count_below(digest);
    const auto is_tie = [&](size_t at) { return at < all_.size() && all_[at] == digest; };
    if (!is_tie(first + 1)) return {first, is_tie(first) ? first + 1 : first};
    return {first, static_cast<size_t>(std::upper_bound(nth(first), all_.end(), digest) - all_.begin())};
  }

  // Afterwards, the caller must call set() for each of the `count` keys.
  void reset(std::string_view prefix, size_t count) {
    prefix_ = prefix;
    all_.resize(count);
  }
  void clear() { *this = Digests(); }
  [[nodiscard]] bool fits(const Lead& lead) const { return lead.bytes().starts_with(prefix_); }
  // The lead must begin with prefix().
  void set(size_t at, const Lead& lead) { all_[at] = digest_of(lead); }

  // These mirror changes of the key array, and do nothing while there are no digests. Call set() after
  // insert().
  void insert(size_t at) {
    if (empty()) return;
    grow_tightly(all_);
    all_.insert(nth(at), 0);
  }
  void erase(size_t at, size_t count) {
    if (!empty()) all_.erase(nth(at), nth(at + count));
  }
  // Removes and returns the digests from position `at` on.
  [[nodiscard]] Digests split(size_t at) {
    Digests upper;
    if (empty()) return upper;
    upper.prefix_ = prefix_;
    upper.all_.assign(nth(at), all_.cend());
    all_.resize(at);
    all_.shrink_to_fit();
    return upper;
  }

 private:
  [[nodiscard]] auto nth(size_t at) const { return all_.begin() + static_cast<std::ptrdiff_t>(at); }

  // A lead that ends early is filled with zeros.
  [[nodiscard]] Digest digest_of(const Lead& lead) const {
    Digest digest = 0;
    size_t shift = 8 * sizeof(Digest);
    for (const char byte : lead.bytes().substr(prefix_.size(), sizeof(Digest))) {
      shift -= 8;
      digest |= Digest{static_cast<uint8_t>(byte)} << shift;
    }
    return digest;
  }
  // Each step of a binary search would wait for the one before. Here the processor fetches all digests of a
  // round at once, and has no comparison to predict.
  [[nodiscard]] size_t count_below(Digest digest) const {
    size_t first = 0;
    size_t end = all_.size();
    const auto narrow = [&](size_t step) {
      size_t below = 0;
      for (size_t at = first + step - 1; at < end; at += step) below += all_[at] < digest ? 1U : 0U;
      first += below * step;
      end = std::min(end, first + step - 1);
    };
    narrow(128);
    narrow(8);
    narrow(1);
    return first;
  }

  std::vector<Digest> all_;
  std::string prefix_;
};

}  // namespace patronus
