#include "io/services/backups/offsite/generation_files.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

namespace patronus::backup {
namespace {

using SegmentNames = std::map<std::pair<uint64_t, uint64_t>, std::string>;  // by index and offset

// Consumes a hexadecimal number and the suffix `then` from the front of `name`.
std::optional<uint64_t> take_hex(std::string_view& name, std::string_view then) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number, 16);
  name.remove_prefix(static_cast<size_t>(end - name.data()));
  if (error != std::errc() || !name.starts_with(then)) return std::nullopt;
  name.remove_prefix(then.size());
  return number;
}

void follow(Chain& chain, const SegmentNames& segments) {
  chain.stops.push_back({0, chain.index});
  std::optional<uint64_t> current;
  for (auto at = segments.lower_bound({chain.index, 0}); at != segments.end(); ++at) {
    const auto [index, offset] = at->first;
    if (index != current && (offset != 0 || index != (current ? *current + 1 : chain.index))) {
      chain.after_gap = at->second;
      return;
    }
    current = index;
    chain.segments.push_back(at->second);
    const auto next = std::next(at);
    const bool ends_index = next == segments.end() || next->first.first != index;
    // A generation's first snapshot is taken before anything is shipped.
    if (index > chain.index || ends_index || index == 0)
      chain.stops.push_back({chain.segments.size(), index});
  }
}

}  // namespace

std::vector<Chain> chains_of(const Listing& snapshots, const Listing& wal) {
  SegmentNames segments;
  for (const Object& object : wal.objects) {
    std::string_view rest = object.name;
    const std::optional<uint64_t> index = take_hex(rest, "_");
    const std::optional<uint64_t> offset = take_hex(rest, ".wal.lz4");
    if (index && offset && rest.empty()) segments[{*index, *offset}] = "wal/" + object.name;
  }
  std::vector<Chain> chains;
  for (const Object& object : snapshots.objects) {
    std::string_view rest = object.name;
    const std::optional<uint64_t> index = take_hex(rest, ".snapshot.lz4");
    if (!index || !rest.empty()) continue;
    Chain& chain = chains.emplace_back();
    chain.snapshot = "snapshots/" + object.name;
    chain.index = *index;
    follow(chain, segments);
  }
  std::ranges::sort(chains, std::ranges::greater(), &Chain::index);
  return chains;
}

}  // namespace patronus::backup
