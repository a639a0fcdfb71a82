// Reads all keys of the source for --check, and changes nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "io/programs/patronusctl/migration/redis/copier.h"

namespace patronus::ctl::moving {

// Keys that have something in common.
struct KeyTally {
  size_t count = 0;
  std::string examples;  // the first few, for people

  void add(int64_t database, const std::string& key, const std::string& detail = "");
};

struct SourceScan {
  uint64_t keys = 0;
  uint64_t elements = 0;
  uint64_t bytes = 0;  // as Patronus counts them in a quota
  // For each database, what the copy adds to the destination's usage. Exact only if that is the cluster.
  std::map<int64_t, int64_t> added_bytes;
  int64_t source_ms = 0;       // the duration of all reads at the source
  int64_t destination_ms = 0;  // the duration of one short read per key at the destination
  KeyTally of_modules;
  KeyTally refused;  // the destination can't store them
  KeyTally unreadable;
  KeyTally with_field_expiry;
  KeyTally shortened;
  KeyTally existing;  // at the destination too
  KeyTally extra;     // only at the destination
};

// `imports`: the destination is the cluster. The copier must have found its databases.
[[nodiscard]] SourceScan scan_source(Copier& copier, bool imports);

}  // namespace patronus::ctl::moving
