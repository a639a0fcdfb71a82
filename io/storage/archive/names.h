// The names of an archive's objects, below <target>/<cluster id>/archive/:
//
//   bases/<index>-<lease ms>-<wall ms>-<bytes>-<1 after a gap, else 0>-<secret>   a base is complete
//   parts/<index>-<secret>/<number>                                               a piece of its snapshot
//   log/<folder>/<first>-<last>-<wall ms>-<bytes>-<node>                          entries of the log
//   log/<folder>/<first>-<last>-<wall ms>-<bytes>-merged.<lease ms>               several of those, merged
//   bases/disputed-<index>                                                        two clusters write after it
//   bases/resumed-<index>                                                         one cluster writes after it
//
// Names say all that the rules for uploads and retention need, so those rules only list. A folder of the log
// has ten minutes of lease time, by the last entry of each segment. Lease time never goes back.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/types.h"
#include "core/raft/entry.h"

namespace patronus::archive {

inline constexpr std::string_view kBasesFolder = "bases";
inline constexpr std::string_view kPartsFolder = "parts";
inline constexpr std::string_view kLogFolder = "log";

// A snapshot from which the log is replayed.
struct BaseName {
  Index index;
  Stamp stamp;
  uint64_t bytes = 0;        // of the snapshot
  bool follows_gap = false;  // its writer knew that the log before it is incomplete
  std::string secret;        // the fingerprint of the cluster secret that encrypts it

  [[nodiscard]] std::string path() const;
  [[nodiscard]] std::string part_path(uint64_t number) const;
  // `name` is without the folder. nullopt if it is not the name of a base.
  [[nodiscard]] static std::optional<BaseName> parse(std::string_view name);

  friend bool operator==(const BaseName&, const BaseName&) = default;
};

// Consecutive entries of the log. Segments of different nodes may overlap.
struct SegmentName {
  Index first;
  Index last;
  uint64_t folder = 0;
  int64_t wall_ms = 0;  // of the last entry
  uint64_t bytes = 0;   // of the entries, uncompressed
  NodeId writer;

  [[nodiscard]] std::string path() const;
  // The lease time at which it was merged from other segments; nullopt if a node has uploaded it.
  [[nodiscard]] std::optional<int64_t> merged_ms() const;
  [[nodiscard]] static std::optional<SegmentName> parse(uint64_t folder, std::string_view name);

  friend auto operator<=>(const SegmentName&, const SegmentName&) = default;
};

// The `writer` of a segment that is merged at this lease time.
[[nodiscard]] NodeId merger_at(int64_t lease_ms);

// A range of entries of which the archive may have two versions, because a copy of the cluster has also
// written to it.
struct Dispute {
  Index after;
  std::optional<Index> through;  // nullopt until an operator has resumed the archive

  [[nodiscard]] bool covers(Index index) const { return index > after && index <= through.value_or(index); }
};
inline constexpr std::string_view kDisputedMarker = "disputed-";
inline constexpr std::string_view kResumedMarker = "resumed-";
[[nodiscard]] std::string marker_path(std::string_view marker, Index index);

// The folder of a segment whose last entry has this stamp.
[[nodiscard]] uint64_t folder_at(const Stamp& stamp);
[[nodiscard]] std::string log_folder_path(uint64_t folder);
// The number with which a folder of the log or of parts begins; nullopt for any other name.
[[nodiscard]] std::optional<uint64_t> leading_number(std::string_view name);

}  // namespace patronus::archive
