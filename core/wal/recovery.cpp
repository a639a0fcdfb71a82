#include "core/wal/recovery.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/configuration.h"

namespace patronus::wal {
namespace {

// Keeps the cluster's id, as far as it was read.
Recovered corrupt(const Recovered& so_far, std::string reason) {
  Recovered result;
  result.hard.cluster_id = so_far.hard.cluster_id;
  result.verdict = Verdict::kCorrupt;
  result.reason = std::move(reason);
  return result;
}

std::string place(uint64_t segment, size_t offset) {
  return "segment " + std::to_string(segment) + ", byte " + std::to_string(offset);
}

bool all_zero(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char c) { return c == '\0'; });
}

struct Source {
  std::span<const SegmentBytes> segments;
  const SegmentReader* read = nullptr;  // null: `segments` are whole, and the entries are kept

  std::string_view whole(size_t at) const {
    return read != nullptr ? (*read)(segments[at].segment) : segments[at].bytes;
  }
  bool is_from_the_first() const { return segments[0].segment == 1; }
};

// An entry replaces an older one with the same index and everything after that, also if that began in a
// removed segment. Returns false if there is a gap, or if the terms fall.
bool take_entry(Entry&& entry, const Place& batch, const Source& source, Recovered& out) {
  const bool has_gap = out.extents.empty() ? source.is_from_the_first() && entry.index != Index{1}
                                           : entry.index > out.extents.last().next();
  if (has_gap) return false;
  const Extent* before = out.extents.find(entry.index.prev());
  if (before != nullptr && entry.term < before->term) return false;
  out.extents.add(entry, batch);
  Index& last = out.segments.back().last_entry;
  last = std::max(last, entry.index);
  if (source.read != nullptr) return true;
  out.entries.resize(entry.index.value - out.extents.first().value);
  out.entries.push_back(std::move(entry));
  return true;
}

// Reads the records of one batch. Returns false if they contradict earlier ones, which no crash can cause.
bool take_records(std::string_view payload, const Place& batch, const Source& source, Recovered& out) {
  Reader in(payload);
  while (in.remaining() > 0) {
    const auto kind = static_cast<RecordKind>(in.u8());
    if (kind == RecordKind::kHardState) {
      HardState hard = decode<HardState>(in);
      // Only forcing a new cluster changes the cluster's id, and it starts a new term (Raft::bootstrap).
      const bool changes = out.hard.cluster_id && hard.cluster_id != out.hard.cluster_id;
      const bool goes_back = hard.term < out.hard.term || hard.boot < out.hard.boot ||
                             (changes && (hard.term == out.hard.term || !hard.cluster_id));
      if (!in.ok() || goes_back) return false;
      out.hard = std::move(hard);
    } else if (kind == RecordKind::kEpochs) {
      out.hard.record = Blob(in.text(limits::kUserRecordBytesMax));
      if (!in.ok()) return false;
    } else if (kind == RecordKind::kEntry) {
      Entry entry = decode<Entry>(in);
      if (!in.ok() || entry.term > out.hard.term) return false;
      if (entry.kind == EntryKind::kConfiguration && !decode_configuration(entry.payload.view()))
        return false;
      if (!take_entry(std::move(entry), batch, source, out)) return false;
    } else {
      return false;
    }
  }
  return true;
}

// True if there is a valid batch at or after this position. Then the damaged one before it had been synced.
bool later_batch_exists(const Source& source, size_t at, size_t offset, const Recovered& so_far) {
  for (size_t i = at; i < source.segments.size(); ++i) {
    const std::string_view bytes = source.whole(i);
    const size_t begin = i == at ? offset : limits::kWalSegmentHeaderBytes;
    for (size_t o = begin; o + kBatchHeaderBytes <= bytes.size();
         o += MUTANT(kSkipLaterBatches) ? kBatchHeaderBytes : kAlignment) {
      const std::optional<BatchView> batch = read_batch(bytes, o, so_far.incarnation);
      if (batch && batch->sequence >= so_far.position.sequence) return true;
    }
  }
  return false;
}

// Reads the batches of one segment as long as they are valid and in sequence.
bool walk(const Source& source, size_t at, Recovered& out) {
  const SegmentBytes segment{source.segments[at].segment, source.whole(at)};
  size_t offset = limits::kWalSegmentHeaderBytes;
  while (true) {
    const std::optional<BatchView> batch = read_batch(segment.bytes, offset, out.incarnation);
    if (!batch || batch->sequence != out.position.sequence || batch->chain_before != out.position.chain)
      return true;
    if (!take_records(batch->payload, {segment.segment, offset, offset + batch->bytes}, source, out)) {
      out.reason = "inconsistent records in a valid batch at " + place(segment.segment, offset);
      return false;
    }
    offset += batch->bytes;
    out.position = {segment.segment, offset, out.position.sequence + 1, batch->chain_after};
  }
}

Recovered recover_from(const Source& source) {
  const std::span<const SegmentBytes> segments = source.segments;
  Recovered out;
  if (segments.empty()) return out;
  for (const SegmentBytes& segment : segments) {
    const std::optional<uint32_t> format = newer_format(segment.bytes);
    if (!format) continue;
    Recovered newer =
        corrupt(out, "segment " + std::to_string(segment.segment) + " uses format " +
                         std::to_string(*format) + ", which this version of patronusd does not support");
    newer.newer_format = format;
    return newer;
  }
  const uint64_t first_number = segments[0].segment;
  const bool from_the_first = source.is_from_the_first();
  const std::optional<SegmentHeader> first = read_segment_header(segments[0].bytes);
  // A segment gets its name only after its header is synced, so no crash leaves one without a header.
  if (!first) return corrupt(out, "the header of segment " + std::to_string(first_number) + " is corrupt");
  out.incarnation = first->incarnation;
  out.position = from_the_first ? first_position(first->incarnation) : first->start;
  const Position begin = out.position;
  size_t stopped_at = 0;
  for (size_t i = 0; i < segments.size(); ++i) {
    const std::optional<SegmentHeader> header = read_segment_header(segments[i].bytes);
    if (!header && i + 1 == segments.size()) break;  // created but never used, so it has no valid batch
    const uint64_t number = first_number + i;
    if (!header || header->start.segment != number || segments[i].segment != number ||
        header->incarnation != out.incarnation) {
      return corrupt(
          out, "segment " + std::to_string(number) + " is missing, corrupt or from another data directory");
    }
    // A segment is created once everything before it is synced. A node that stopped before it used the
    // segment may have written more before it since (seed 45306).
    const bool lacks_a_batch = i > 0 && header->start.sequence > out.position.sequence;
    if (lacks_a_batch && !MUTANT(kCutCorruption))
      return corrupt(out, "a synced batch is corrupt at " + place(out.position.segment, out.position.offset));
    const Position before = out.position;
    out.segments.push_back({number, Index{}});
    if (!walk(source, i, out)) return corrupt(out, out.reason);
    if (out.position != before || i == 0) stopped_at = i;
  }
  // Older segments are removed only once the next one's first batch, with the hard state, is on disk.
  if (!from_the_first && (out.position == begin || !out.hard.cluster_id)) {
    return corrupt(out, "segment " + std::to_string(first_number) + " is not a valid first segment");
  }
  out.segments.resize(stopped_at + 1);
  const SegmentBytes last{segments[stopped_at].segment, source.whole(stopped_at)};
  const size_t end = std::min<size_t>(out.position.offset, last.bytes.size());
  bool torn = !all_zero(last.bytes.substr(end));
  for (size_t i = stopped_at + 1; i < segments.size(); ++i) {
    const std::string_view bytes = source.whole(i);
    torn = torn || !all_zero(bytes.substr(std::min(bytes.size(), limits::kWalSegmentHeaderBytes)));
  }
  if (torn && later_batch_exists(source, stopped_at, end, out) && !MUTANT(kCutCorruption)) {
    return corrupt(out, "a synced batch is corrupt at " + place(last.segment, end));
  }
  out.verdict = torn ? Verdict::kTorn : Verdict::kWhole;
  if (torn) out.reason = "discarding an incomplete batch at " + place(last.segment, end);
  return out;
}

}  // namespace

Recovered recover(std::span<const SegmentBytes> segments) { return recover_from({segments}); }

Recovered recover(std::span<const SegmentBytes> headers, const SegmentReader& read) {
  return recover_from({headers, &read});
}

}  // namespace patronus::wal
