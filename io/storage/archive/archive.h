// One cluster's backup archive at one target, such as an S3 bucket (README.md): lists, stores and loads its
// objects. A restored, recovered or forked cluster has a new id, so it has its own archive.
//
// A base is a snapshot of the state, stored as parts and a manifest. A segment has consecutive log entries. A
// restore loads a base and replays the segments after it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/raft/entry.h"
#include "core/snapshot/snapshot.h"
#include "io/storage/archive/archive_limits.h"
#include "io/storage/archive/names.h"
#include "io/storage/archive/objects.h"
#include "io/storage/archive/sealing.h"

namespace patronus::archive {

// A cluster's archive is in the folder "<cluster id>/archive".
inline constexpr std::string_view kArchiveFolder = "archive";

// A position in the log, with the hash of the state after that entry if the writer knew it.
struct Mark {
  Index index;
  Term term;
  std::optional<uint64_t> state_hash;

  void serialize(auto& ar) {
    ar(index);
    ar(term);
    ar(state_hash);
  }
};

// The marks chain the segments: `before` is where the previous segment or a base ends.
struct Segment {
  Mark before;
  std::vector<Entry> entries;
  std::optional<uint64_t> state_hash;  // after the last entry

  [[nodiscard]] SegmentName name(const NodeId& writer) const;
  void serialize(auto& ar) {
    ar(before);
    ar(entries, limits::kArchiveSegmentEntries, Entry::kHeaderBytes);
    ar(state_hash);
  }
};

// The content of a base's own object. It is written after the parts were read back.
struct Manifest {
  Snapshot snapshot;
  uint64_t parts = 0;
  Mark end;

  void serialize(auto& ar) {
    ar(snapshot);
    ar(parts);
    ar(end);
    ar.check(parts > 0 && parts <= limits::kArchivePartsMax && end.index == snapshot.index && end.state_hash);
  }
};

// Errors are one line for the operator, and name the object.
class Archive {
 public:
  // Listing and removing objects needs no keys.
  Archive(backup::Objects& objects, const ClusterId& cluster, KeyRing keys = {});

  const ClusterId& cluster() const { return cluster_; }
  const KeyRing& keys() const { return keys_; }
  // Turns a path within the archive into the object's full name at the target.
  [[nodiscard]] std::string full_name(std::string_view path) const;

  // These lists are in ascending order, and ignore objects with unexpected names. Of two bases with the same
  // index, the base that is encrypted with the first key counts as newer.
  Result<std::vector<BaseName>> bases();
  // As of the last call of bases().
  const std::vector<Dispute>& disputes() const { return disputes_; }
  Result<std::vector<uint64_t>> log_folders();
  Result<std::vector<SegmentName>> segments(uint64_t folder);
  Result<backup::Listing> list(std::string_view folder);

  // Encrypts and uploads an object. `secret` is the fingerprint of the key to use; empty means the first key.
  Result<> store(const std::string& path, std::string_view plain, std::string_view secret = {});
  Result<> load(const std::string& path, std::string& plain);
  Result<> remove(const std::string& path) { return objects_.remove(full_name(path)); }
  Result<Segment> load(const SegmentName& name);
  Result<Manifest> load(const BaseName& name);
  // True if the last load failed because of the target, so that the object may be intact.
  bool was_unreachable() const { return was_unreachable_; }
  // The fingerprint of the secret of the last object that was loaded.
  const std::string& last_secret() const { return last_secret_; }
  [[nodiscard]] bool has_key(const std::string& secret) const;

  // Announces which objects will be loaded next, in order, so that they can be prefetched. The caller may
  // skip some.
  void expect(std::vector<std::string> paths) const;
  std::function<void(std::vector<std::string> full_names)> on_expect;  // may be empty

 private:
  backup::Objects& objects_;
  ClusterId cluster_;
  KeyRing keys_;
  bool was_unreachable_ = false;
  std::string last_secret_;
  std::vector<Dispute> disputes_;
};

}  // namespace patronus::archive
