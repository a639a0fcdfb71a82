// What people note about a site besides its endpoints. Probes and the selection of paths don't read it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"

namespace patronus {

// In millionths of a degree.
struct Coordinates {
  static constexpr int64_t kLatitudeMax = 90'000'000;
  static constexpr int64_t kLongitudeMax = 180'000'000;
  int64_t latitude = 0;
  int64_t longitude = 0;

  void serialize(auto& ar) {
    ar(latitude);
    ar(longitude);
  }
  friend bool operator==(const Coordinates&, const Coordinates&) = default;
};

// A time in which the site raises no alarms.
struct Maintenance {
  int64_t from_wall_ms = 0;
  int64_t until_wall_ms = 0;
  std::string reason;

  void serialize(auto& ar) {
    ar.time(from_wall_ms);
    ar.time(until_wall_ms);
    ar(reason, limits::kTableNameBytesMax);
  }
  friend bool operator==(const Maintenance&, const Maintenance&) = default;
};

struct SiteDetails {
  std::vector<std::string> tags;
  std::optional<Coordinates> coordinates;
  std::optional<Maintenance> maintenance;

  [[nodiscard]] bool is_in_maintenance(int64_t wall_ms) const {
    return maintenance && maintenance->from_wall_ms <= wall_ms && wall_ms < maintenance->until_wall_ms;
  }
  void serialize(auto& ar) {
    ar(tags, limits::kSiteTagsMax, size_t{5}, limits::kSiteTagBytesMax);
    ar(coordinates);
    ar(maintenance);
  }
  friend bool operator==(const SiteDetails&, const SiteDetails&) = default;
};

// A part that is nullopt stays as it is, so a client that doesn't know it can't remove it.
struct DetailsChange {
  std::optional<std::vector<std::string>> tags;
  std::optional<std::optional<Coordinates>> coordinates;
  std::optional<std::optional<Maintenance>> maintenance;

  [[nodiscard]] SiteDetails applied_to(const SiteDetails& before) const {
    return {tags.value_or(before.tags), coordinates.value_or(before.coordinates),
            maintenance.value_or(before.maintenance)};
  }
  void serialize(auto& ar) {
    ar(tags, limits::kSiteTagsMax, size_t{5}, limits::kSiteTagBytesMax);
    ar(coordinates);
    ar(maintenance);
  }
  friend bool operator==(const DetailsChange&, const DetailsChange&) = default;
};

}  // namespace patronus
