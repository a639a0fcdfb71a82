#include "io/storage/snapshot/snapshot_file.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/text.h"

namespace patronus {

std::string snapshot_id(const Snapshot& snapshot) {
  return std::to_string(snapshot.index.value) + "-" + to_hex(snapshot.hash);
}

std::optional<Index> index_in_snapshot_id(std::string_view id) {
  const size_t dash = id.find('-');
  if (dash == 0 || dash == std::string_view::npos || id.size() != dash + 17 || id.front() == '0')
    return std::nullopt;
  uint64_t index = 0;
  for (const char c : id.substr(0, dash)) {
    if (c < '0' || c > '9' || index > limits::kCounterMax / 10) return std::nullopt;
    index = 10 * index + static_cast<uint64_t>(c - '0');
  }
  return is_lower_hex(id.substr(dash + 1)) ? std::optional(Index{index}) : std::nullopt;
}

std::string KeysLeftOut::text() const {
  if (all() == 0) return {};
  const auto keys = [](uint64_t count) { return std::to_string(count) + (count == 1 ? " key" : " keys"); };
  std::string text = "not restored, and deleted from the cluster: ";
  const char* separator = "";
  for (const auto& [count, which] : {std::pair(orphaned, " with an expired or revoked lease"),
                                     std::pair(misnamed, " with a name that is no longer allowed")}) {
    if (count > 0) text += std::exchange(separator, ", and ") + keys(count) + which;
  }
  uint64_t named = 0;
  for (const auto& [ns, count] : namespaces) {
    text += (named == 0 ? " (" : ", ") + std::to_string(count) + " in " + ns;
    named += count;
  }
  if (named < all()) text += ", " + std::to_string(all() - named) + " in other namespaces";
  return text + ")";
}

}  // namespace patronus
