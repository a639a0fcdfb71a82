// The cluster's record about each archive, in kArchiveNamespace. A record must change rarely, because each
// change is a log entry that must itself be archived.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "io/storage/archive/archive_limits.h"

namespace patronus::api {

// The key prefix, followed by a hash of the target's location. For a directory in a node's own settings, the
// node's id is appended too, because the same path may be a different disk on each node.
inline constexpr std::string_view kArchiveRecordPrefix = "target.";

// All times are on the cluster's lease clock, which is monotonic.
struct ArchiveRecord {
  enum class Writer : uint8_t {
    kOwn = 1,
    kDisputed,  // another cluster with this id has written there, so this one doesn't
    kResumed,   // an operator wants this cluster to continue after those entries
  };

  std::string cluster = {};  // the cluster id; a restored cluster inherits the records of its ancestor
  bool is_stored = false;    // `backup set` has named the target
  // The archive should have a base from this time, or one that is older than the retention; otherwise data
  // was lost. nullopt until the first base is stored.
  std::optional<int64_t> since_ms = {};
  int64_t retention_ms = 0;  // the retention in effect
  int64_t shorter_ms = 0;    // a reduced retention that is not in effect yet; 0 if none
  int64_t shortened_at_ms = 0;
  Writer writer = Writer::kOwn;
  Index foreign_through = {};  // up to here the archive may have entries of another cluster
  std::string alarm = {};      // completes "the archive at NAME ..."; empty once an operator has cleared it
  std::optional<int64_t> alarm_at_ms = {};
  std::vector<Index> damaged = {};  // the archive::Damage::index of each damage that has raised an alarm

  void serialize(auto& ar) {
    ar(cluster, limits::kKiB);
    ar(is_stored);
    ar(since_ms);
    ar.time(retention_ms);
    ar.time(shorter_ms);
    ar.time(shortened_at_ms);
    ar(writer, Writer::kResumed);
    ar(foreign_through);
    ar(alarm, 4 * limits::kKiB);
    ar(alarm_at_ms);
    ar(damaged, limits::kArchiveDamagesMax, 8);
  }
  friend bool operator==(const ArchiveRecord&, const ArchiveRecord&) = default;
};

}  // namespace patronus::api
