#include "io/services/backups/offsite/states.h"

#include <fcntl.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <sstream>

#include "io/storage/file.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::backup {
namespace {

constexpr std::string_view kWholeSuffix = ".snapshot";
constexpr std::string_view kPartsSuffix = ".parts";
constexpr size_t kPartDigits = 6;
constexpr size_t kRecordBytesMax = limits::kKiB;  // of ID.parts and of `latest`

std::string folder_of(const ClusterId& cluster, const NodeId& node, bool is_recent) {
  return node_path(cluster, node) + (is_recent ? "/state/recent" : "/state");
}

std::string without_suffix(const std::string& name) { return name.substr(0, name.rfind('.')); }

std::string part_name(const std::string& folder, size_t number) {
  const std::string digits = std::to_string(number);
  return folder + "/" + std::string(kPartDigits - std::min(kPartDigits, digits.size()), '0') + digits;
}

}  // namespace

Result<std::vector<StateObject>> list_states(Objects& objects, const ClusterId& cluster, const NodeId& node) {
  std::vector<StateObject> all;
  for (const bool is_recent : {false, true}) {
    const std::string folder = folder_of(cluster, node, is_recent);
    const Listing listed = TRY(objects.list(folder));
    for (const Object& object : listed.objects) {
      if (!object.name.ends_with(kWholeSuffix) && !object.name.ends_with(kPartsSuffix)) continue;
      if (const std::optional<Index> index = index_in_snapshot_id(without_suffix(object.name)))
        all.push_back({folder + "/" + object.name, *index});
    }
  }
  std::ranges::stable_sort(all, std::greater(), &StateObject::index);
  return all;
}

Result<> get_state(Objects& objects, const StateObject& state, const std::string& to_file) {
  if (!state.name.ends_with(kPartsSuffix)) return objects.get(state.name, to_file);
  const std::string text = TRY(objects.read(state.name, kRecordBytesMax)).value_or("");
  size_t parts = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), parts).ec != std::errc())
    return Error::corrupt("the part count is missing");
  (void)remove_file(to_file);  // it may have the permissions of a read-only object
  File opened = TRY(File::open(to_file, O_WRONLY | O_CREAT | O_TRUNC));
  uint64_t at = 0;
  for (size_t number = 0; number < parts; ++number) {
    const std::string name = part_name(without_suffix(state.name), number);
    const std::optional<std::string> part = TRY(objects.read(name, limits::kBackupStatePartBytes));
    if (!part) return Error::corrupt("part " + name + " is missing");
    TRY(opened.write_at(at, *part));
    at += part->size();
  }
  return {};
}

LatestState read_latest(Objects& objects, const ClusterId& cluster, const NodeId& node) {
  const auto text =
      objects.read(folder_of(cluster, node, false) + "/latest", kRecordBytesMax).value_or(std::nullopt);
  std::istringstream fields(text.value_or(""));
  LatestState latest;
  fields >> latest.name >> latest.keys >> latest.keys_ms;
  return fields && latest.keys_ms >= 0 ? latest : LatestState{};
}

}  // namespace patronus::backup
