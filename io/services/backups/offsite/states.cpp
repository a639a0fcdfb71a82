#include "io/services/backups/offsite/states.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <sstream>
#include <utility>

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

std::string latest_name(const ClusterId& cluster, const NodeId& node) {
  return folder_of(cluster, node, false) + "/latest";
}

std::string without_suffix(const std::string& name) { return name.substr(0, name.rfind('.')); }

std::string part_name(const std::string& folder, size_t number) {
  const std::string digits = std::to_string(number);
  return folder + "/" + std::string(kPartDigits - std::min(kPartDigits, digits.size()), '0') + digits;
}

void sort_latest_first(std::vector<StateObject>& states) {
  std::stable_sort(states.begin(), states.end(),
                   [](const StateObject& a, const StateObject& b) { return a.index > b.index; });
}

std::vector<StateObject> states_in(const std::string& folder, const Listing& listing) {
  std::vector<StateObject> found;
  for (const Object& object : listing.objects) {
    if (!object.name.ends_with(kWholeSuffix) && !object.name.ends_with(kPartsSuffix)) continue;
    if (const std::optional<Index> index = index_in_snapshot_id(without_suffix(object.name)))
      found.push_back({folder + "/" + object.name, *index});
  }
  sort_latest_first(found);
  return found;
}

Result<> remove_parts(Objects& objects, const std::string& folder) {
  Listing listed = TRY(objects.list(folder));
  for (const Object& part : listed.objects) TRY(objects.remove(folder + "/" + part.name));
  return {};
}

// The number of parts goes first: a snapshot that is listed must have all of them.
Result<> remove_state(Objects& objects, const StateObject& state) {
  TRY(objects.remove(state.name));
  return state.name.ends_with(kPartsSuffix) ? remove_parts(objects, without_suffix(state.name)) : Result<>();
}

// Only one process writes to a node's folder, so parts without their number belong to no running upload.
Result<> remove_interrupted(Objects& objects, const std::string& folder, const Listing& listing) {
  for (const std::string& id : listing.folders) {
    const bool is_complete =
        std::any_of(listing.objects.begin(), listing.objects.end(),
                    [&](const Object& object) { return object.name == id + std::string(kPartsSuffix); });
    if (is_complete || !is_snapshot_id(id)) continue;
    TRY(remove_parts(objects, folder + "/" + id));
  }
  return {};
}

Result<> put_parts(Objects& objects, const std::string& name, const std::string& file, size_t part_bytes) {
  size_t parts = 0;
  TRY(read_in_pieces(file, part_bytes, [&](std::string_view part) {
    return objects.write(part_name(without_suffix(name), parts++), part);
  }));
  return objects.write(name, std::to_string(parts));
}

Result<> read_parts(Objects& objects, const std::string& name, const TakePiece& take) {
  const std::string text = TRY(objects.read(name, kRecordBytesMax)).value_or("");
  size_t parts = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), parts).ec != std::errc())
    return Error::corrupt("the part count is missing");
  for (size_t number = 0; number < parts; ++number) {
    const std::string wanted = part_name(without_suffix(name), number);
    const std::optional<std::string> part = TRY(objects.read(wanted, limits::kBackupStatePartBytes));
    if (!part) return Error::corrupt("part " + wanted + " is missing");
    TRY(take(*part));
  }
  return {};
}

}  // namespace

Result<StateObject> put_state(Objects& objects, const ClusterId& cluster, const NodeId& node,
                              const std::string& id, const std::string& file, const StatePlace& place) {
  std::error_code error;
  const bool is_whole = std::filesystem::file_size(file, error) <= place.part_bytes;
  if (error) return Error::failed("can't read " + file + ": " + error.message());
  const std::string folder = folder_of(cluster, node, place.is_recent);
  StateObject state{folder + "/" + id + std::string(is_whole ? kWholeSuffix : kPartsSuffix),
                    index_in_snapshot_id(id).value_or(Index{})};
  Listing listed = TRY(objects.list(folder));
  // Before the upload, which may need the space.
  TRY(remove_interrupted(objects, folder, listed));
  std::vector<StateObject> others = states_in(folder, listed);
  if (std::erase_if(others, [&](const StateObject& one) { return one.name == state.name; }) == 0)
    TRY(is_whole ? objects.put(state.name, file) : put_parts(objects, state.name, file, place.part_bytes));
  for (size_t i = place.kept - 1; i < others.size(); ++i) TRY(remove_state(objects, others[i]));
  return state;
}

Result<std::vector<StateObject>> list_states(Objects& objects, const ClusterId& cluster, const NodeId& node) {
  std::vector<StateObject> all;
  for (const bool is_recent : {false, true}) {
    const std::string folder = folder_of(cluster, node, is_recent);
    Listing listed = TRY(objects.list(folder));
    const std::vector<StateObject> found = states_in(folder, listed);
    all.insert(all.end(), found.begin(), found.end());
  }
  sort_latest_first(all);
  return all;
}

Result<> get_state(Objects& objects, const StateObject& state, const std::string& to_file) {
  if (!state.name.ends_with(kPartsSuffix)) return objects.get(state.name, to_file);
  (void)remove_file(to_file);  // it may have the permissions of a read-only object
  File opened = TRY(File::open(to_file, O_WRONLY | O_CREAT | O_TRUNC));
  uint64_t at = 0;
  return read_parts(objects, state.name, [&](std::string_view part) {
    return opened.write_at(std::exchange(at, at + part.size()), part);
  });
}

Result<> read_state(Objects& objects, const StateObject& state, const std::string& scratch_file,
                    const TakePiece& take) {
  if (state.name.ends_with(kPartsSuffix)) return read_parts(objects, state.name, take);
  Result<> done = objects.get(state.name, scratch_file);
  if (done.ok()) done = read_in_pieces(scratch_file, limits::kMiB, take);
  (void)remove_file(scratch_file);
  return done;
}

Result<> read_in_pieces(const std::string& file, size_t piece_bytes, const TakePiece& take) {
  File opened = TRY(File::open(file, O_RDONLY));
  std::string piece(piece_bytes, '\0');
  for (size_t filled = 0;;) {
    const ssize_t n = ::read(opened.fd(), piece.data() + filled, piece.size() - filled);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return file_error("read", file);
    if (n == 0) return filled == 0 ? Result<>() : take({piece.data(), filled});
    filled += static_cast<size_t>(n);
    if (filled < piece.size()) continue;
    TRY(take(piece));
    filled = 0;
  }
}

Result<> write_latest(Objects& objects, const ClusterId& cluster, const NodeId& node,
                      const LatestState& latest) {
  return objects.write(latest_name(cluster, node),
                       latest.name + " " + latest.keys + " " + std::to_string(latest.keys_ms) + "\n");
}

LatestState read_latest(Objects& objects, const ClusterId& cluster, const NodeId& node) {
  const Result<std::optional<std::string>> read = objects.read(latest_name(cluster, node), kRecordBytesMax);
  const auto* text = read.if_ok();
  std::istringstream fields(text == nullptr ? "" : text->value_or(""));
  LatestState latest;
  fields >> latest.name >> latest.keys >> latest.keys_ms;
  return fields && latest.keys_ms >= 0 ? latest : LatestState{};
}

}  // namespace patronus::backup
