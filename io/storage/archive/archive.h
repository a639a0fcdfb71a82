// One cluster's archive at one target (README.md): lists, stores and loads its objects. A restored, recovered
// or forked cluster has a new id, so it has an archive of its own.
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

// The folder of a cluster's archive is <cluster id>/ and this.
inline constexpr std::string_view kArchiveFolder = "archive";

// An entry of the log, with the hash of the state after it if the writer knew that.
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
  // To list and to remove needs no keys.
  Archive(backup::Objects& objects, const ClusterId& cluster, KeyRing keys = {});

  const ClusterId& cluster() const { return cluster_; }
  const KeyRing& keys() const { return keys_; }
  // The name at the target of an object of the archive.
  [[nodiscard]] std::string full_name(std::string_view path) const;

  // All are in ascending order. Objects with other names are ignored. Of two bases of one state, the
  // one with the first key's secret counts as the newer.
  Result<std::vector<BaseName>> bases();
  // As of the last call of bases().
  const std::vector<Dispute>& disputes() const { return disputes_; }
  Result<std::vector<uint64_t>> log_folders();
  Result<std::vector<SegmentName>> segments(uint64_t folder);
  Result<backup::Listing> list(std::string_view folder);

  // Encrypts it with the key that has this fingerprint, by default with the first.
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

  // Says which objects are loaded next, in this order; some may be skipped.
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
