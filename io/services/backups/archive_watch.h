// Compares what a target has with what the cluster remembers of it, and says how that record must change. It
// is pure. Lists may be late, so missing objects raise an alarm only when they were missing twice.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/services/backups/archive_pace.h"
#include "io/services/backups/archive_record.h"
#include "io/storage/archive/coverage.h"
#include "io/storage/archive/inspection.h"

namespace patronus::api {

class ArchiveWatch {
 public:
  ArchiveWatch(Duration retention, const ArchivePace& pace) : configured_ms_(in_ms(retention)), pace_(pace) {}

  // Takes the record of this node's state.
  void remember(ArchiveRecord record);
  const ArchiveRecord& record() const { return record_; }
  // With all that this node has found since. `oldest` is the first base; null if there is none.
  [[nodiscard]] ArchiveRecord wanted(const archive::BaseName* oldest, const Stamp& now) const;
  bool has_findings() const { return loss_ || dispute_ || accepted_; }

  // What pruning must keep.
  [[nodiscard]] Duration retention() const;
  bool may_write() const { return !dispute_ && record_.writer == ArchiveRecord::Writer::kOwn; }
  bool is_suspicious() const { return suspected_since_.has_value(); }
  // The rest of a sentence about the archive; empty if there is no alarm.
  [[nodiscard]] std::string alarm(const Stamp& now) const;

  // Returns true if the newest base has turned out to be incomplete.
  [[nodiscard]] bool run_scan(const archive::Coverage& found, Instant began, const Stamp& now);
  // Returns true if another inspection must confirm what this one has found.
  [[nodiscard]] bool take_inspection(const archive::Inspection& found, const Stamp& now);
  // `what` is missing or damaged for certain.
  void note_loss(const std::string& what, const Stamp& now);
  void note_other_writer(const Stamp& now);
  // After an operator has resumed the archive: where the other cluster's entries end.
  void accept_through(Index foreign) { accepted_ = foreign; }

 private:
  struct Loss {
    std::string text;
    int64_t at_ms = 0;
    std::optional<int64_t> since_ms = {};
    std::vector<Index> damaged = {};
  };

  [[nodiscard]] bool is_known(Index damaged) const;
  [[nodiscard]] bool has_shrunk(const archive::BaseName& oldest, const Stamp& now) const;
  void follow_retention(ArchiveRecord& record, int64_t now_ms) const;

  int64_t configured_ms_;
  ArchivePace pace_;
  ArchiveRecord record_;
  // These three wait for the record.
  std::optional<Loss> loss_;
  std::optional<std::string> dispute_;
  std::optional<Index> accepted_;
  std::optional<Instant> suspected_since_;
  std::vector<Index> suspected_;  // by the last inspection
};

}  // namespace patronus::api
