#include "io/base/time_zones.h"

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/unicode.h"

namespace patronus {
namespace {

class ZoneFile final : public TimeZone {
 public:
  // An empty `path` means UTC.
  ZoneFile(std::string name, std::string path) : name_(std::move(name)), unread_path_(std::move(path)) {}

  // False if the file is damaged.
  bool load() {
    if (!unread_path_.empty()) is_valid_ = absl::LoadTimeZone(std::exchange(unread_path_, {}), &zone_);
    return is_valid_;
  }

  const std::string& name() const override { return name_; }
  int64_t local_time(int64_t unix_time) const override {
    return unix_time + zone_.At(absl::FromUnixSeconds(unix_time)).offset;
  }
  int64_t first_time_at(int64_t local_time) const override {
    const absl::TimeZone::TimeInfo found = zone_.At(absl::CivilSecond() + local_time);
    return absl::ToUnixSeconds(found.kind == absl::TimeZone::TimeInfo::SKIPPED ? found.trans : found.pre);
  }

 private:
  std::string name_;
  std::string unread_path_;
  bool is_valid_ = true;
  absl::TimeZone zone_ = absl::UTCTimeZone();
};

using ZoneFiles = std::map<std::string, ZoneFile>;  // by zone_key()

ZoneFiles only_utc() { return {{"utc", ZoneFile("UTC", "")}}; }

ZoneFiles& zone_files() {
  static ZoneFiles files = only_utc();
  return files;
}

std::string zone_key(std::string_view name) {
  std::string key = is_ascii(name) ? ascii_lower(trimmed(name)) : folded(trimmed(name));
  std::ranges::replace(key, ' ', '_');
  return key;
}

std::string_view city_of(std::string_view key) { return key.substr(key.rfind('/') + 1); }

// Removes the common prefix and suffix, and returns the length of the longer rest. It is 1 or 2 after a typo.
size_t differing_length(std::string_view a, std::string_view b) {
  for (; !a.empty() && !b.empty() && a.front() == b.front(); b.remove_prefix(1)) a.remove_prefix(1);
  for (; !a.empty() && !b.empty() && a.back() == b.back(); b.remove_suffix(1)) a.remove_suffix(1);
  return std::max(a.size(), b.size());
}

}  // namespace

void list_time_zones(const std::optional<std::string>& directory) {
  namespace fs = std::filesystem;
  const char* variable = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): nothing sets variables
  std::error_code error;
  const fs::path root = fs::absolute(
      directory.value_or(variable != nullptr && *variable != 0 ? variable : "/usr/share/zoneinfo"), error);
  ZoneFiles& files = zone_files() = only_utc();
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().lexically_relative(root).string();
    // Skip lower-case names: they are tables, or the copies in posix/ and right/. Also skip names without a
    // region, because some mislead: EST has no summer time.
    if (name.front() < 'A' || name.front() > 'Z') {
      at.disable_recursion_pending();
    } else if (std::error_code unread; at.depth() > 0 && at->is_regular_file(unread)) {
      files.try_emplace(zone_key(name), name, at->path().string());
    }
  }
}

const TimeZone* find_time_zone(std::string_view name) {
  const auto found = zone_files().find(zone_key(name));
  return found != zone_files().end() && found->second.load() ? &found->second : nullptr;
}

std::string time_zone_advice(std::string_view name) {
  if (zone_files().size() == 1)
    return "is not available because this node has no time zone data other than UTC; install the tzdata "
           "package and restart the node";
  const std::string requested = zone_key(name);
  if (zone_files().contains(requested))
    return "can't be loaded on this node; reinstall the tzdata package and restart the node";
  const ZoneFile* nearest = nullptr;
  size_t least = city_of(requested).size() > 4 ? 3 : 1;
  for (const auto& [key, zone] : zone_files()) {
    const size_t length = differing_length(city_of(key), city_of(requested));
    if (length >= least) continue;
    nearest = &zone;
    least = length;
  }
  if (nearest != nullptr) return "is not a valid time zone; did you mean " + nearest->name() + "?";
  return "is not a valid time zone; expected UTC or a region and city such as Europe/Zurich. For a full "
         "list, run timedatectl list-timezones";
}

}  // namespace patronus
