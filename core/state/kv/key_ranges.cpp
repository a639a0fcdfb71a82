#include "core/state/kv/key_ranges.h"

#include <iterator>
#include <string_view>
#include <utility>

#include "core/base/assert.h"

namespace patronus {
namespace {

std::string explicit_end(const KeyRange& range) {
  return range.is_one_key() ? std::string(range.first) + '\0' : std::string(range.end);
}

bool reaches_key(std::string_view end, std::string_view key) { return end == kNoEnd || end >= key; }
bool reaches_end(std::string_view end, std::string_view other) {
  return end == kNoEnd || (other != kNoEnd && end >= other);
}

}  // namespace

void KeyRanges::add(const KeyRange& range) {
  if (!range.contains(range.first)) return;
  std::string first(range.first);
  std::string end = explicit_end(range);
  auto at = ends_.lower_bound(first);
  if (at != ends_.begin() && reaches_key(std::prev(at)->second, first)) first = (--at)->first;
  for (; at != ends_.end() && reaches_key(end, at->first); at = ends_.erase(at)) {
    if (reaches_end(at->second, end)) end = std::move(at->second);
  }
  PATRONUS_INVARIANT(at == ends_.begin() || !reaches_key(std::prev(at)->second, first),
                     "ranges neither overlap nor touch");
  ends_.emplace_hint(at, std::move(first), std::move(end));
}

void KeyRanges::add(const KeyRanges& others) {
  for (const auto& [first, end] : others.ends_) add({first, end});
}

bool KeyRanges::contains(const KeyRange& range) const {
  const auto after = ends_.upper_bound(range.first);
  return after != ends_.begin() && reaches_end(std::prev(after)->second, explicit_end(range));
}

std::vector<KeyRange> KeyRanges::outside(const KeyRange& range) const {
  if (contains(range)) return {};
  if (range.is_one_key()) return {range};
  std::vector<KeyRange> parts;
  std::string_view first = range.first;
  auto at = ends_.upper_bound(first);
  if (at != ends_.begin() && reaches_key(std::prev(at)->second, first)) --at;
  for (; at != ends_.end() && range.is_before_end(at->first); ++at) {
    // Nothing is before the least key, which as an end would mean that there is none.
    if (first < at->first && at->first != kNoEnd) parts.push_back({first, at->first});
    if (reaches_end(at->second, range.end)) return parts;
    first = at->second;
  }
  parts.push_back({first, range.end});
  return parts;
}

}  // namespace patronus
