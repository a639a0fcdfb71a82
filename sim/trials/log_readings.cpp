// Trials about snapshots that are read for a restore, in pieces, from a disk that may fail.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/state/kv/key_rows.h"
#include "core/state/restore/staged_rows.h"
#include "io/snapshot/format.h"
#include "io/snapshot/snapshot_reading.h"
#include "sim/trials/trials.h"

namespace patronus::sim {
namespace {

class LogReadingTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  using Staged = std::tuple<std::string, std::string, std::string, std::string>;
  struct Readable {
    std::string id;
    std::string bytes;
    SnapshotContent content;     // besides its hash, which only a restore uses
    std::vector<Staged> staged;  // the keys that a restore must bring back
  };

  void snapshots_are_read_for_restores();
  Readable make_readable(uint32_t keys);
  SnapshotReading::ReadAt reader(const Readable& one, bool& fails);
  static SnapshotAnswer ask(SnapshotReading& reading, const SnapshotReading::ReadAt& read, SnapshotTask task,
                            const std::string& id, bool from_start);
  SnapshotContent check(SnapshotReading& reading, const Readable& one);
  void read_rows(SnapshotReading& reading, const Readable& one, size_t rows_max,
                 const SnapshotContent& checked);
  void disturbed_readings_begin_again(SnapshotReading& reading, const Readable& one);

  void demand(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

}  // namespace

std::vector<Trials::Trial> LogReadingTrials::all() {
  return quick(
      {{"snapshots are read for restores", true, 120, [this] { snapshots_are_read_for_restores(); }}});
}

std::unique_ptr<Trials> log_reading_trials(Examination& shared) {
  return std::make_unique<LogReadingTrials>(shared);
}

// The system's own keys and those that expire don't come back at version 1.
LogReadingTrials::Readable LogReadingTrials::make_readable(uint32_t keys) {
  Readable one;
  CheckpointEnd end;
  Configuration configuration{{{8, 1 + tape_.word() / 2}},
                              {{"n1", Incarnation{1}, "n1:7443", "n1:8443", MemberState::kVoter}}};
  end.base = {Index{5'000}, Term{3}, Stamp{40, int64_t{tape_.choose(1'000'000)}}, Index{1}, configuration};
  snapshot::Encoder encoder(end, one.bytes);
  for (const std::string ns : {"_system", "app", "other"}) {
    for (uint32_t i = 0; i < keys; ++i) {
      const std::string key = "key" + std::to_string(10'000 + i);
      const std::string type = tape_.chance(300) ? "text/plain" : "";
      const std::string value(tape_.choose(tape_.chance(50) ? 5'000 : 60), 'v');
      const int64_t expires_ms = tape_.chance(200) ? 1 + int64_t{tape_.choose(100)} : 0;
      std::string row;
      Writer out(row);
      out.u64(1 + i);
      out.u64(2 + i);
      Record record;
      record.version = 2;
      record.expires_lease_ms = expires_ms;
      put_version(out, record);
      out.bytes(type);
      out.raw(value);
      encoder.add(std::string(1, static_cast<char>(RowKind::kKey)) + ns + std::string(kKeySeparator) + key,
                  row, one.bytes);
      if (ns == "_system") continue;
      if (expires_ms == 0) {
        one.staged.emplace_back(ns, key, type, value);
      } else if (expires_ms > end.base.stamp.lease_ms) {
        ++one.content.left_out.expiring;
        ++one.content.left_out.namespaces[ns];
      }
    }
  }
  encoder.finish(one.bytes);
  one.content.snapshot = encoder.snapshot();
  one.content.cluster = configuration.cluster_id;
  one.content.keys = one.content.rows = one.staged.size();
  one.content.wall_ms = end.base.stamp.wall_ms;
  one.id = snapshot_id(encoder.snapshot());
  return one;
}

// A disk may give less than was asked for.
SnapshotReading::ReadAt LogReadingTrials::reader(const Readable& one, bool& fails) {
  return [this, &one, &fails](uint64_t offset,
                              size_t bytes_max) -> std::variant<std::string, SnapshotReading::Failed> {
    if (fails) return SnapshotReading::Failed{"the disk fails"};
    const size_t some = tape_.chance(300) ? 1 + tape_.choose(2'000) : bytes_max;
    return one.bytes.substr(std::min<size_t>(offset, one.bytes.size()), std::min(some, bytes_max));
  };
}

SnapshotAnswer LogReadingTrials::ask(SnapshotReading& reading, const SnapshotReading::ReadAt& read,
                                     SnapshotTask task, const std::string& id, bool from_start) {
  SnapshotQuery query;
  query.task = task;
  query.id = id;
  query.from_start = from_start;
  SnapshotAnswer answer;
  reading.answer(query, read, answer);
  return answer;
}

SnapshotContent LogReadingTrials::check(SnapshotReading& reading, const Readable& one) {
  bool fails = false;
  const SnapshotAnswer answer = ask(reading, reader(one, fails), SnapshotTask::kCheck, one.id, true);
  demand((answer.failure + answer.damage).empty(),
         "a sound snapshot is refused: " + answer.failure + answer.damage);
  demand(answer.at_end && answer.content && answer.bytes.empty(), "a small snapshot is not checked at once");
  SnapshotContent content = *answer.content;
  content.rows_hash = 0;
  demand(content == one.content, "a snapshot of " + std::to_string(one.content.keys) +
                                     " keys is described with " + std::to_string(content.keys) +
                                     ", or otherwise wrongly");
  return *answer.content;
}

void LogReadingTrials::read_rows(SnapshotReading& reading, const Readable& one, size_t rows_max,
                                 const SnapshotContent& checked) {
  bool fails = false;
  const SnapshotReading::ReadAt read = reader(one, fails);
  std::vector<Staged> found;
  StagedSum sum;
  for (bool is_first = true, goes_on = true; goes_on; is_first = false) {
    const SnapshotAnswer answer = ask(reading, read, SnapshotTask::kRows, one.id, is_first);
    demand((answer.failure + answer.damage).empty(),
           "a snapshot can't be restored: " + answer.failure + answer.damage);
    StagedReader in(answer.bytes);
    uint64_t rows = 0;
    for (; const auto row = in.next(); ++rows)
      found.emplace_back(row->ns, row->key, row->content_type, row->value);
    demand(in.ok() && rows == answer.rows && rows <= rows_max,
           "a piece of a restore has too many or wrong rows");
    demand(rows > 0 || one.staged.empty(), "a piece of a restore is empty");
    demand(rows == 0 || sum.add(answer.bytes), "the pieces of a restore are not in order");
    demand(answer.content.has_value() == answer.at_end, "a restore ends without a word about its content");
    if (answer.content) demand(answer.content == checked, "a snapshot has another content the second time");
    goes_on = !answer.at_end;
  }
  demand(found == one.staged, "a restore has " + std::to_string(found.size()) + " keys, which are not the " +
                                  std::to_string(one.staged.size()) + " that were saved");
  demand(sum.rows == checked.rows && sum.hash == checked.rows_hash,
         "a restore has other rows than were announced");
}

// After an error, or if another client has read another snapshot meanwhile.
void LogReadingTrials::disturbed_readings_begin_again(SnapshotReading& reading, const Readable& one) {
  bool fails = false;
  const SnapshotReading::ReadAt read = reader(one, fails);
  const std::string other = "1-0123456789abcdef";
  demand(!ask(reading, read, SnapshotTask::kRows, one.id, false).failure.empty(),
         "a reading goes on that has ended");
  demand(!ask(reading, read, SnapshotTask::kCheck, other, true).damage.empty(),
         "a snapshot may have any name");
  demand(!ask(reading, read, SnapshotTask::kCheck, other, false).failure.empty(),
         "a damaged snapshot is read on");
  fails = true;
  const SnapshotAnswer failed = ask(reading, read, SnapshotTask::kRows, one.id, true);
  demand(!failed.failure.empty() && failed.damage.empty() && !failed.at_end && !failed.content,
         "an error of the disk counts as something else");
  fails = false;
  demand(!ask(reading, read, SnapshotTask::kRows, one.id, false).failure.empty(),
         "a reading that failed goes on");
  if (ask(reading, read, SnapshotTask::kRows, one.id, true).at_end) return;
  demand(!ask(reading, read, SnapshotTask::kCheck, one.id, false).failure.empty() &&
             !ask(reading, read, SnapshotTask::kRows, other, false).failure.empty(),
         "a reading goes on as another one");
}

void LogReadingTrials::snapshots_are_read_for_restores() {
  const size_t most = CEILING(kStagedPieceRows, limits::kStagedPieceRowsMax);
  const size_t rows_max = std::min<size_t>(most, 1 + tape_.choose(12));
  SnapshotReading reading(rows_max);
  for (const uint32_t keys : {0U, 1U, 5U + tape_.choose(40)}) {
    const Readable one = make_readable(keys);
    const SnapshotContent checked = check(reading, one);
    read_rows(reading, one, rows_max, checked);
    disturbed_readings_begin_again(reading, one);
  }
}

}  // namespace patronus::sim
