#include "io/services/backups/archive_watch.h"

#include <algorithm>
#include <utility>

#include "io/base/time_text.h"

namespace patronus::api {

void ArchiveWatch::remember(ArchiveRecord record) {
  using enum ArchiveRecord::Writer;
  if (loss_ && record.alarm_at_ms >= loss_->at_ms) loss_.reset();
  if (record.writer != kOwn || record.foreign_through > record_.foreign_through) dispute_.reset();
  if (record.writer != kResumed) accepted_.reset();
  record_ = std::move(record);
}

void ArchiveWatch::follow_retention(ArchiveRecord& record, int64_t now_ms) const {
  if (configured_ms_ > record.retention_ms && record.since_ms)
    record.since_ms = std::max(*record.since_ms, now_ms - record.retention_ms);
  const bool has_waited =
      record.shorter_ms == configured_ms_ && now_ms - record.shortened_at_ms >= in_ms(pace_.shortening_delay);
  if (configured_ms_ >= record.retention_ms || has_waited) {
    record.retention_ms = configured_ms_;
    record.shorter_ms = 0;
  } else if (std::exchange(record.shorter_ms, configured_ms_) != configured_ms_) {
    record.shortened_at_ms = now_ms;
  }
}

ArchiveRecord ArchiveWatch::wanted(const archive::BaseName* oldest, const Stamp& now) const {
  ArchiveRecord record = record_;
  if (oldest == nullptr && record.retention_ms == 0 && !has_findings()) return record;
  follow_retention(record, now.lease_ms);
  if (!record.since_ms && oldest != nullptr) record.since_ms = oldest->stamp.lease_ms;
  if (loss_) {
    if (record.writer == ArchiveRecord::Writer::kOwn) record.alarm = loss_->text;
    record.alarm_at_ms = loss_->at_ms;
    record.since_ms = std::max(record.since_ms, loss_->since_ms);
    std::vector<Index>& all = record.damaged;
    all.insert(all.end(), loss_->damaged.begin(), loss_->damaged.end());
    if (all.size() > limits::kArchiveDamagesMax)
      all.erase(all.begin(), all.end() - limits::kArchiveDamagesMax);
  }
  if (dispute_) {
    record.writer = ArchiveRecord::Writer::kDisputed;
    record.alarm = *dispute_;
  }
  if (accepted_) {
    record.writer = ArchiveRecord::Writer::kOwn;
    record.foreign_through = std::max(record.foreign_through, *accepted_);
    record.since_ms.reset();
  }
  return record;
}

Duration ArchiveWatch::retention() const {
  return std::chrono::milliseconds(std::max(configured_ms_, record_.retention_ms));
}

std::string ArchiveWatch::alarm(const Stamp& now) const {
  if (dispute_) return *dispute_;
  if (record_.writer == ArchiveRecord::Writer::kDisputed) return record_.alarm;
  if (loss_) return loss_->text;
  const bool is_recent = now.lease_ms - record_.alarm_at_ms.value_or(0) < in_ms(limits::kArchiveAlarmShown);
  return is_recent ? record_.alarm : "";
}

bool ArchiveWatch::is_known(Index damaged) const {
  return std::ranges::contains(record_.damaged, damaged) ||
         (loss_ && std::ranges::contains(loss_->damaged, damaged));
}

// True if old bases have disappeared too early. Uses the shorter of the two retentions, because a node of an
// earlier release applies a reduced retention immediately.
bool ArchiveWatch::has_shrunk(const archive::BaseName& oldest, const Stamp& now) const {
  const int64_t kept_ms = std::min(configured_ms_, record_.retention_ms) - in_ms(limits::kArchiveClockSlack);
  return record_.since_ms && oldest.stamp.lease_ms > std::max(*record_.since_ms, now.lease_ms - kept_ms);
}

bool ArchiveWatch::run_scan(const archive::Coverage& found, Instant began, const Stamp& now) {
  const bool is_shorter = !found.bases.empty() && has_shrunk(found.bases.front(), now);
  if (!is_shorter && !found.lacks_parts) {
    suspected_since_.reset();
    return false;
  }
  if (!suspected_since_) suspected_since_ = began;
  if (began - *suspected_since_ <= pace_.list_delay_max) return false;
  suspected_since_.reset();
  if (is_shorter) {
    const Stamp& first = found.bases.front().stamp;
    note_loss("data before " + rfc3339(first.wall_ms) + " cannot be restored", now);
    loss_->since_ms = first.lease_ms;
  }
  if (found.lacks_parts && !is_known(found.bases.back().index)) {
    note_loss(archive::damage_of(found.bases.back()).text, now);
    loss_->damaged.push_back(found.bases.back().index);
  }
  return found.lacks_parts;
}

bool ArchiveWatch::take_inspection(const archive::Inspection& found, const Stamp& now) {
  const std::vector<Index> before = std::exchange(suspected_, {});
  for (const archive::Damage& damage : found.damages) {
    if (is_known(damage.index) || damage.index <= record_.foreign_through.next()) continue;
    if (!std::ranges::contains(before, damage.index)) {
      suspected_.push_back(damage.index);
      continue;
    }
    note_loss(damage.text, now);
    loss_->damaged.push_back(damage.index);
  }
  return !suspected_.empty();
}

void ArchiveWatch::note_loss(const std::string& what, const Stamp& now) {
  if (!loss_) loss_ = Loss{};
  loss_->text = "has lost data (detected at " + rfc3339(now.wall_ms) + "): " + what.substr(0, limits::kKiB);
  loss_->at_ms = std::max(now.lease_ms, record_.alarm_at_ms.value_or(0) + 1);
}

void ArchiveWatch::note_other_writer(const Stamp& now) {
  if (!may_write()) return;
  dispute_ = "contains changes that this cluster did not write, so archiving has been stopped since " +
             rfc3339(now.wall_ms) +
             ". This cluster may be a clone, a clone of it may be running, or its disks were rolled "
             "back";
}

}  // namespace patronus::api
