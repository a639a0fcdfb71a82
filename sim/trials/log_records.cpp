// Trials about the log on disk: what was written is read again, damage never passes for an unfinished write,
// and it is known which segments are needed and whether a checkpoint fits. Then the same with real files,
// which several processes write one after the other. They need no world.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/wal/format.h"
#include "core/wal/judgement.h"
#include "core/wal/recovery.h"
#include "core/wal/segment_index.h"
#include "io/storage/segments.h"
#include "sim/faults/rare_turns.h"
#include "sim/trials/log_written.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

namespace {

constexpr size_t kRecordedSegmentBytes = 4 * limits::kKiB;

class LogRecordTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  using Segments = std::map<uint64_t, std::string>;

  void logs_are_read_as_written();
  wal::Write write(WrittenLog& log, wal::Encoder& encoder, Segments& segments, uint32_t entry_bytes);
  static wal::Recovered read(const Segments& segments);
  void expect_same(const wal::Recovered& found, const WrittenLog& log, uint64_t first,
                   const wal::Position& end) const {
    if (const std::string wrong = log.difference(found, first, end); !wrong.empty()) fail(wrong);
  }
  void damage_is_no_unfinished_write(const WrittenLog& log, Segments segments);
  void damaged_segments_are_found(const Segments& segments);
  void only_old_segments_may_go(const WrittenLog& log, const wal::Recovered& whole, const Segments& segments,
                                const wal::Position& end);
  void checkpoints_fit_or_not(const wal::Recovered& log, const std::vector<Entry>& entries) const;
  void a_log_begins_anew(const wal::Recovered& log, const Segments& segments);

  void demand(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

}  // namespace

std::vector<Trials::Trial> LogRecordTrials::all() {
  return quick({{"logs are read as written", true, 120, [this] { logs_are_read_as_written(); }}});
}

std::unique_ptr<Trials> log_record_trials(Examination& shared) {
  return std::make_unique<LogRecordTrials>(shared);
}

wal::Recovered LogRecordTrials::read(const Segments& segments) {
  std::vector<wal::SegmentBytes> views;
  for (const auto& [number, bytes] : segments) views.push_back({number, bytes});
  return wal::recover(views);
}

// A new segment begins only if the write doesn't fit.
wal::Write LogRecordTrials::write(WrittenLog& log, wal::Encoder& encoder, Segments& segments,
                                  uint32_t entry_bytes) {
  std::vector<Persist> persists = log.next(entry_bytes);
  const wal::Position before = encoder.position();
  wal::Write write = encoder.encode(persists);
  log.add(wal::Write(write), std::move(persists));
  const WrittenLog::Batch& last = log.batches().back();
  Index highest;
  for (const Persist& one : last.persists) {
    for (const Entry& entry : one.entries) highest = std::max(highest, entry.index);
  }
  demand(write.through == last.persists.back().id && write.last_entry == highest,
         "a write to the log has something else than it says");
  demand(write.offset % wal::kAlignment == 0 && write.bytes.size() % wal::kAlignment == 0 &&
             write.offset + write.bytes.size() <= segment_bytes(),
         "a write does not fit its segment");
  if (!write.new_segment) {
    demand(write.segment == before.segment && write.offset == before.offset,
           "a write does not follow the last one");
  } else {
    demand(write.segment == before.segment + 1 && write.offset == limits::kWalSegmentHeaderBytes,
           "a new segment does not follow the last one");
    demand(before.offset + write.bytes.size() > segment_bytes(),
           "a segment is left although there is room in it");
    const std::string header = wal::segment_header(kLoggedDirectory, *write.new_segment);
    demand(header.starts_with("PTRNWAL1\1"), "a segment has the wrong format");
    segments[write.segment] = header;
  }
  std::string& bytes = segments[write.segment];
  bytes.resize(write.offset, '\0');
  bytes += write.bytes;
  return write;
}

// If any byte of a synced write changes, later writes show that it was synced. Only the last one may be
// unfinished.
void LogRecordTrials::damage_is_no_unfinished_write(const WrittenLog& log, Segments segments) {
  const size_t count = log.batches().size();
  for (size_t i = 0; i < count; ++i) {
    const wal::Write& write = log.batches()[i].write;
    std::string& segment = segments.at(write.segment);
    // The last few bytes may be padding, which says nothing.
    const size_t at =
        write.offset + tape_.choose(static_cast<uint32_t>(write.bytes.size() - wal::kAlignment));
    segment[at] = static_cast<char>(segment[at] ^ (1 << tape_.choose(8)));
    const wal::Recovered found = read(segments);
    segment[at] = log.batches()[i].write.bytes[at - write.offset];
    const std::string where = "damage in write " + std::to_string(i + 1) + " of " + std::to_string(count);
    if (i + 1 < count) {
      demand(found.verdict == wal::Verdict::kCorrupt && !found.newer_format,
             where + " passes for an unfinished write");
      continue;
    }
    demand(found.verdict == wal::Verdict::kTorn && !found.reason.empty(), where + " is no unfinished write");
    demand(found.entries == log.entries(0, i) && found.hard == log.hard(i),
           where + " changes what was before it");
  }
}

void LogRecordTrials::damaged_segments_are_found(const Segments& segments) {
  constexpr uint32_t kHeaderFields = 48;
  for (const auto& [number, bytes] : segments) {
    Segments damaged = segments;
    char& byte = damaged.at(number)[tape_.choose(kHeaderFields)];
    byte = static_cast<char>(byte ^ (1 << tape_.choose(8)));
    demand(read(damaged).verdict == wal::Verdict::kCorrupt, "a damaged header of a segment is not noticed");
    const bool is_between = number != segments.begin()->first && number != segments.rbegin()->first;
    damaged.erase(number);
    if (is_between)
      demand(read(damaged).verdict == wal::Verdict::kCorrupt, "a missing segment is not noticed");
  }
}

// Segments whose entries aren't needed, and never the current one. The others hold everything else.
void LogRecordTrials::only_old_segments_may_go(const WrittenLog& log, const wal::Recovered& whole,
                                               const Segments& segments, const wal::Position& end) {
  const std::vector<wal::SegmentInfo> all = log.segments_from(1);
  wal::SegmentIndex steadily(whole.segments);
  const uint64_t last = whole.entries.empty() ? 0 : whole.entries.back().index.value;
  for (uint64_t through = 0; through <= last + 1; ++through) {
    size_t gone = 0;
    while (gone + 1 < all.size() && all[gone].last_entry <= Index{through}) ++gone;
    wal::SegmentIndex at_once(whole.segments);
    const std::optional<uint64_t> first = at_once.release(Index{through});
    demand(first == (gone == 0 ? std::nullopt : std::optional(all[gone].segment)),
           "up to entry " + std::to_string(through) + " other segments can go than are needed no more");
    (void)steadily.release(Index{through});
    demand(steadily.first() == all[gone].segment && at_once.first() == all[gone].segment,
           "a log begins with another segment after it was cut");
  }
  Segments left = segments;
  while (left.size() > 1) {
    left.erase(left.begin());
    const wal::Recovered found = read(left);
    expect_same(found, log, left.begin()->first, end);
    checkpoints_fit_or_not(found, whole.entries);
  }
}

// `entries` is the whole history from the first entry on.
void LogRecordTrials::checkpoints_fit_or_not(const wal::Recovered& log,
                                             const std::vector<Entry>& entries) const {
  if (log.entries.empty() || entries.empty() || log.entries.back() != entries.back()) return;
  const uint64_t first = log.entries.front().index.value;
  const uint64_t last = entries.back().index.value;
  const auto judge = [&](uint64_t index, Term term, bool installed, Incarnation of = kLoggedDirectory) {
    CheckpointOrigin origin{of, {}, installed};
    origin.base.index = Index{index};
    origin.base.term = term;
    return judge_boot(log, origin).verdict;
  };
  demand((judge(0, Term{}, false) == BootVerdict::kFits) == (first == 1),
         "a log without a checkpoint fits or not");
  for (uint64_t index = 1; index <= last + 1; ++index) {
    const Term term = index <= last ? entries[index - 1].term : entries.back().term;
    const BootVerdict wanted = index > last        ? BootVerdict::kCheckpointAhead
                               : index + 1 < first ? BootVerdict::kGap
                                                   : BootVerdict::kFits;
    const std::string what = "a checkpoint of entry " + std::to_string(index) + " and a log from " +
                             std::to_string(first) + " to " + std::to_string(last);
    demand(judge(index, term, false) == wanted, what + " are judged wrongly");
    demand(judge(index, term, true) == (wanted == BootVerdict::kFits ? wanted : BootVerdict::kLogLeftBehind),
           what + " are judged wrongly after a transfer");
    demand(judge(index, term, false, Incarnation{3}) == BootVerdict::kCheckpointOfAnother,
           what + " count as of the same directory");
    demand(judge(index, log.hard.term.next(), false) == BootVerdict::kCheckpointAhead,
           what + " fit in a later term");
    if (index >= first && index <= last)
      demand(judge(index, term.prev(), false) == BootVerdict::kContradicts, what + " fit with another entry");
  }
}

// After a state from another node. The promises stay, and a crash before the old segments are gone changes
// nothing.
void LogRecordTrials::a_log_begins_anew(const wal::Recovered& log, const Segments& segments) {
  for (const bool is_later : {false, true}) {
    Base base;
    base.index = Index{1'000'000};
    base.term = is_later ? log.hard.term.next() : log.hard.term;
    const wal::Write first = restart_log(log, base, kRecordedSegmentBytes);
    demand(first.new_segment && first.segment == segments.rbegin()->first + 1,
           "a log that begins anew does not begin after all segments");
    HardState wanted = log.hard;
    wanted.term = base.term;
    if (is_later) wanted.voted_for.clear();
    const std::string bytes = wal::segment_header(kLoggedDirectory, *first.new_segment) + first.bytes;
    Segments both = segments;
    both[first.segment] = bytes;
    for (const Segments& there : {both, Segments{{first.segment, bytes}}}) {
      const wal::Recovered found = read(there);
      demand(found.verdict == wal::Verdict::kWhole && found.hard == wanted,
             "a log that begins anew forgets promises");
      const bool is_alone = there.size() == 1;
      demand(found.entries.empty() == is_alone || log.entries.empty(),
             "a log that begins anew has old entries");
      const BootVerdict verdict = judge_boot(found, {kLoggedDirectory, base, true}).verdict;
      demand(verdict == (is_alone ? BootVerdict::kFits : BootVerdict::kLogLeftBehind) || log.entries.empty(),
             "a log that begins anew does not fit its state");
    }
  }
}

void LogRecordTrials::logs_are_read_as_written() {
  Ceilings small{};
  small[static_cast<size_t>(Ceiling::kSegmentBytes)] = kRecordedSegmentBytes;
  const LowCeilings low(small);
  if (segment_bytes() != kRecordedSegmentBytes) return;  // this build has no low limits
  demand(read({}).verdict == wal::Verdict::kEmpty, "there is a log without any segment");
  WrittenLog log(tape_);
  const wal::Position begin = wal::first_position(kLoggedDirectory);
  Segments segments{{begin.segment, wal::segment_header(kLoggedDirectory, begin)}};
  wal::Encoder encoder(kLoggedDirectory, begin, kRecordedSegmentBytes, HardState{});
  for (int i = 0; i < 60 && (segments.size() < 4 || i < 10); ++i) (void)write(log, encoder, segments, 200);
  const wal::Recovered whole = read(segments);
  expect_same(whole, log, 1, encoder.position());
  checkpoints_fit_or_not(whole, whole.entries);
  only_old_segments_may_go(log, whole, segments, encoder.position());
  damage_is_no_unfinished_write(log, segments);
  damaged_segments_are_found(segments);
  a_log_begins_anew(whole, segments);
  // A segment that was prepared and never used changes nothing.
  wal::Position next = encoder.position();
  ++next.segment;
  segments[next.segment] = wal::segment_header(kLoggedDirectory, next);
  expect_same(read(segments), log, 1, encoder.position());
}

}  // namespace patronus::sim
