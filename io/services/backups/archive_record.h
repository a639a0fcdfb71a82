// What the cluster remembers about each archive, in kArchiveNamespace. A record changes rarely: each change
// is an entry that must be archived.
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

// A hash of the target's place follows. For a directory in a node's own settings, the node's id follows that,
// since the same path may be another disk on each node.
inline constexpr std::string_view kArchiveRecordPrefix = "target.";

// All times are lease times.
struct ArchiveRecord {
  enum class Writer : uint8_t {
    kOwn = 1,
    kDisputed,  // another cluster with this id has written there, so this one doesn't
    kResumed,   // an operator wants this cluster to continue after those entries
  };

  std::string cluster = {};  // a restored cluster has the records of its ancestor
  bool is_stored = false;    // `backup set` has named the target
  // The archive should have a base that is this old, or older than the retention. nullopt: it had none yet.
  std::optional<int64_t> since_ms = {};
  int64_t retention_ms = 0;  // in force
  int64_t shorter_ms = 0;    // a retention that waits for its turn; 0: none
  int64_t shortened_at_ms = 0;
  Writer writer = Writer::kOwn;
  Index foreign_through = {};  // up to here the archive may have entries of another cluster
  std::string alarm = {};  // the rest of a sentence about the archive; empty once an operator has ended it
  std::optional<int64_t> alarm_at_ms = {};
  std::vector<Index> damaged = {};  // archive::Damage::index of what has raised an alarm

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
