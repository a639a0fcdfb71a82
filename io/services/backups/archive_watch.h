// Compares the objects at a backup target with the cluster's ArchiveRecord, and computes how that record must
// change. It does no I/O. Listings may be stale, so a missing object raises an alarm only if it is missing
// twice.
//
// Its findings are a loss (objects are missing or damaged), a dispute (another cluster has written to the
// archive), and the end of a dispute.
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

  // Call it with the record from this node's state.
  void remember(ArchiveRecord record);
  const ArchiveRecord& record() const { return record_; }
  // The record, updated with this node's findings. `oldest` is the first base; null if there is none.
  [[nodiscard]] ArchiveRecord wanted(const archive::BaseName* oldest, const Stamp& now) const;
  bool has_findings() const { return loss_ || dispute_ || accepted_; }

  // What pruning must keep.
  [[nodiscard]] Duration retention() const;
  bool may_write() const { return !dispute_ && record_.writer == ArchiveRecord::Writer::kOwn; }
  bool is_suspicious() const { return suspected_since_.has_value(); }
  // Completes the sentence "the archive at NAME ..."; empty if there is no alarm.
  [[nodiscard]] std::string alarm(const Stamp& now) const;

  // Returns true if the newest base has turned out to be incomplete.
  [[nodiscard]] bool run_scan(const archive::Coverage& found, Instant began, const Stamp& now);
  // Returns true if another inspection must confirm what this one has found.
  [[nodiscard]] bool take_inspection(const archive::Inspection& found, const Stamp& now);
  // Records a confirmed loss. `what` describes it.
  void note_loss(const std::string& what, const Stamp& now);
  void note_other_writer(const Stamp& now);
  // Call it after an operator has resumed the archive. `foreign` is the other cluster's last entry.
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
  // Findings that are not yet written to the record.
  std::optional<Loss> loss_;
  std::optional<std::string> dispute_;
  std::optional<Index> accepted_;
  std::optional<Instant> suspected_since_;
  std::vector<Index> suspected_;  // damage that the last inspection found, and the next one must confirm
};

}  // namespace patronus::api
