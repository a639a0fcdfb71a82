#include "sim/world/disk.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/state/store.h"

namespace patronus::sim {
namespace {

constexpr size_t kSectorBytes = 512;

}  // namespace

void Disk::put(uint64_t segment, uint64_t offset, std::string_view bytes) {
  std::string& content = content_.segments[segment];
  // A segment is filled with zeros after its written part; these aren't stored.
  if (content.size() < offset) content.resize(offset, '\0');
  content.replace(offset, bytes.size(), bytes);
}

void Disk::write(wal::Write write) {
  PATRONUS_ASSERT(!pending_, "the driver has one write under way");
  pending_ = std::move(write);
  // A segment is created and synced, with its header, before anything else is written to it.
  if (pending_->new_segment)
    content_.segments[pending_->segment] = wal::segment_header(incarnation_, *pending_->new_segment);
}

void Disk::synced() {
  PATRONUS_ASSERT(pending_.has_value(), "a sync ends a write");
  put(pending_->segment, pending_->offset, pending_->bytes);
  read_back(*pending_);
  pending_.reset();
}

void Disk::read_back(const wal::Write& write) {
  content_.last_segment = write.segment;
  content_.last_offset = write.offset;
  const std::optional<wal::BatchView> batch = wal::read_batch(write.bytes, 0, incarnation_);
  PATRONUS_ASSERT(batch.has_value(), "a write is one batch");
  Reader in(batch->payload);
  while (in.remaining() > 0) {
    const auto kind = static_cast<wal::RecordKind>(in.u8());
    if (kind == wal::RecordKind::kEpochs) {
      content_.epochs = decode_epochs(in.bytes(limits::kUserRecordBytesMax)).value();
      continue;
    }
    if (kind == wal::RecordKind::kHardState) {
      const HardState hard = decode<HardState>(in);
      content_.epochs = EpochRecord{};
      if (!hard.voted_for.empty()) votes_[incarnation_][hard.term] = hard.voted_for;
      continue;
    }
    const Entry entry = decode<Entry>(in);
    content_.durable.resize(entry.index.value - 1);
    content_.durable.push_back(entry.term);
  }
}

std::optional<std::vector<Entry>> Disk::read(const wal::Extent& extent) const {
  const auto& [segment, begin, end] = extent.place;
  const auto found = content_.segments.find(segment);
  if (found == content_.segments.end()) return std::nullopt;
  auto entries =
      wal::read_extent(extent, std::string_view(found->second).substr(begin, end - begin), incarnation_);
  PATRONUS_ASSERT(entries.has_value(), "an extent says where its entries are");
  return entries;
}

bool Disk::remove_one(uint64_t first_kept) {
  if (content_.segments.empty() || content_.segments.begin()->first >= first_kept) return false;
  content_.segments.erase(content_.segments.begin());
  return true;
}

void Disk::take(Checkpoint&& piece) {
  PATRONUS_ASSERT(!commit_, "one checkpoint after the other");
  anew_ = anew_ || piece.all;
  for (Row& row : piece.rows) gathered_.push_back(std::move(row));
  commit_ = piece.end;
}

void Disk::checkpointed() {
  PATRONUS_ASSERT(commit_.has_value(), "a commit ends a checkpoint");
  if (std::exchange(anew_, false)) {
    content_.checkpoint_store.rows.clear();
    content_.damaged = false;
  }
  for (Row& row : gathered_) {
    if (row.value) {
      content_.checkpoint_store.rows.insert_or_assign(std::move(row.key), row.value->text());
    } else {
      content_.checkpoint_store.rows.erase(row.key);
    }
  }
  content_.checkpoint_store.incarnation = incarnation_;
  content_.checkpoint_store.end = *commit_;
  gathered_.clear();
  commit_.reset();
}

void Disk::install(CheckpointStore checkpoint_store) {
  PATRONUS_ASSERT(content_.arrived.has_value(), "what is installed has arrived");
  content_.checkpoint_store = std::move(checkpoint_store);
  content_.checkpoint_store.incarnation = incarnation_;
  content_.checkpoint_store.installed = true;
  content_.installed_terms = std::move(content_.arrived->terms);
  content_.arrived.reset();
}

void Disk::start_rebuild(const wal::Write& first) {
  PATRONUS_ASSERT(first.new_segment.has_value(), "a log begins anew in a segment of its own");
  content_.segments[first.segment] = wal::segment_header(incarnation_, *first.new_segment);
  put(first.segment, first.offset, first.bytes);
  // Until the process starts, nobody relies on more than the old log had. If the state is lost meanwhile, the
  // node may go on from that log (seed 34388).
  if (content_.durable.size() >= content_.installed_terms.size()) content_.durable = content_.installed_terms;
}

void Disk::settle() {
  if (!content_.checkpoint_store.installed) return;
  content_.checkpoint_store.installed = false;
  if (content_.durable.size() < content_.installed_terms.size()) content_.durable = content_.installed_terms;
}

size_t Disk::crash(Track& tape) {
  // The commit may be on disk or not, whatever was reported to the process.
  if (commit_ && tape.chance(500)) checkpointed();
  gathered_.clear();
  anew_ = false;
  commit_.reset();
  if (!pending_) return 0;
  const wal::Write write = std::move(*pending_);
  pending_.reset();
  size_t lost = 0;
  bool whole = true;
  // Sectors are those of the disk, so the first and last one may be written only in part.
  const uint32_t fate = tape.choose(4);  // all lost, all kept, or each sector decided separately
  for (uint64_t at = write.offset; at < write.offset + write.bytes.size();) {
    const uint64_t end =
        std::min<uint64_t>((at / kSectorBytes + 1) * kSectorBytes, write.offset + write.bytes.size());
    const bool kept = fate == 1 || (fate >= 2 && tape.chance(500));
    if (kept) {
      put(write.segment, at, std::string_view(write.bytes).substr(at - write.offset, end - at));
    } else {
      ++lost;
      whole = false;
    }
    at = end;
  }
  if (whole) read_back(write);
  // The new segment itself may be missing.
  if (write.new_segment && fate == 0 && tape.chance(500)) content_.segments.erase(write.segment);
  return lost;
}

void Disk::wipe() {
  // If the disk was rolled back, keep what it had before that: the node has made promises based on it.
  if (!rolled_back_) wiped_[incarnation_] = std::move(content_.durable);
  content_ = Content{};
  copy_.reset();
  pending_.reset();
  gathered_.clear();
  anew_ = false;
  commit_.reset();
  rolled_back_ = false;
  incarnation_ = Incarnation{};
}

void Disk::copy() { copy_ = content_; }

std::optional<EpochRecord> Disk::copied_epochs() const {
  return copy_ ? std::optional(copy_->epochs) : std::nullopt;
}

void Disk::roll_back() {
  PATRONUS_ASSERT(copy_ && !pending_ && !commit_, "a machine that is off is restored from its copy");
  wiped_[incarnation_] = std::move(content_.durable);
  content_ = *std::exchange(copy_, std::nullopt);
  rolled_back_ = true;
}

DiskEpoch Disk::known_epoch(Incarnation of) const {
  for (const DiskEpoch& one : content_.epochs.others) {
    if (one.incarnation == of) return one;
  }
  return {};
}

void Disk::quarantine(const ClusterId& cluster) {
  wipe();
  content_.note = cluster;
}

void Disk::refill(std::string snapshot, Index applied, std::vector<wal::Write> log) {
  std::vector<Term> terms = std::exchange(content_, {}).durable;
  terms.resize(applied.value);
  content_.durable = terms;
  content_.arrived = {std::move(snapshot), std::move(terms)};
  for (wal::Write& one : log) {
    write(std::move(one));
    synced();
  }
}

void Disk::damage(Track& tape) {
  if (content_.segments.empty()) return;
  content_.damaged = true;
  std::string& first = content_.segments.begin()->second;
  const uint32_t what = tape.choose(8);
  if (what == 0 && !content_.checkpoint_store.rows.empty()) {
    // Any row but the last, so that recovery must notice the gap.
    content_.checkpoint_store.rows.erase(content_.checkpoint_store.rows.begin());
  } else if (what == 1 && content_.checkpoint_store.end.base.index) {
    content_.checkpoint_store = CheckpointStore{};
  } else if (what == 2 && content_.segments.size() > 1) {
    // Flip a bit in a segment that isn't the last.
    const auto at = limits::kWalSegmentHeaderBytes + tape.choose(64);
    if (at < first.size()) first[at] = static_cast<char>(first[at] ^ 1);
  } else if (what >= 6) {
    flip_a_bit(tape);
  } else if (what == 4 && content_.segments.size() > 1) {
    // A misdirected write: it is missing where it belongs, and has overwritten other data.
    const std::string& last = content_.segments.rbegin()->second;
    const size_t bytes = std::min({size_t{kSectorBytes}, first.size(), last.size()});
    const size_t at =
        tape.choose(static_cast<uint32_t>((first.size() - bytes) / kSectorBytes + 1)) * kSectorBytes;
    first.replace(at, bytes, last, last.size() - bytes, bytes);
  } else if (what == 5 && content_.segments.size() > 2) {
    // The directory entry of a segment is lost.
    content_.segments.erase(std::next(content_.segments.begin()));
  } else {
    first.replace(0, std::min<size_t>(first.size(), 64), 64, '\0');
  }
}

// In any batch that was followed by another one. A damaged last batch looks like an interrupted write.
void Disk::flip_a_bit(Track& tape) {
  const auto at =
      std::next(content_.segments.begin(), tape.choose(static_cast<uint32_t>(content_.segments.size())));
  const size_t end = at->first == content_.last_segment ? content_.last_offset : at->second.size();
  if (at->first > content_.last_segment || end <= limits::kWalSegmentHeaderBytes) return;
  const size_t byte = limits::kWalSegmentHeaderBytes +
                      tape.choose(static_cast<uint32_t>(end - limits::kWalSegmentHeaderBytes));
  at->second[byte] = static_cast<char>(at->second[byte] ^ (1 << tape.choose(8)));
}

bool Disk::rot(Track& tape) {
  std::map<std::string, std::string>& rows = content_.checkpoint_store.rows;
  if (rows.empty()) return false;
  const auto row = std::next(rows.begin(), tape.choose(static_cast<uint32_t>(rows.size())));
  if (row->second.empty()) return false;
  char& byte = row->second[tape.choose(static_cast<uint32_t>(row->second.size()))];
  byte = static_cast<char>(byte ^ (1 << tape.choose(8)));
  content_.damaged = true;
  return true;
}

bool Disk::forge(std::string_view value, std::string_view forgery) {
  CheckpointStore& store = content_.checkpoint_store;
  StoreLoader loader(store.end.base);
  for (auto& [key, stored] : store.rows) {
    if (static_cast<RowKind>(key.front()) == RowKind::kKey && stored.ends_with(value)) {
      stored.replace(stored.size() - value.size(), value.size(), forgery);
      forged_ = incarnation_;
    }
    if (!loader.add(key, stored).ok()) return false;
  }
  store.end.state_hash = std::move(loader).finish(std::nullopt)->hash();
  return is_forged();
}

void Disk::create(Incarnation incarnation) {
  // If the copy was of an empty disk, the disk isn't an older data directory now, but has none.
  rolled_back_ = false;
  copy_.reset();
  incarnation_ = incarnation;
  content_.segments[1] = wal::segment_header(incarnation, wal::first_position(incarnation));
}

std::vector<wal::SegmentBytes> Disk::segment_views() const {
  std::vector<wal::SegmentBytes> views;
  views.reserve(content_.segments.size());
  for (const auto& [number, bytes] : content_.segments) views.push_back({number, bytes});
  return views;
}

bool Disk::is_of_a_cluster() const {
  const std::vector<wal::SegmentBytes> views = segment_views();
  return static_cast<bool>(wal::recover(views).hard.cluster_id);
}

wal::Recovered Disk::recover() {
  const std::vector<wal::SegmentBytes> views = segment_views();
  wal::Recovered recovered = wal::recover(views);
  if (recovered.verdict == wal::Verdict::kTorn) {
    content_.segments.erase(content_.segments.upper_bound(recovered.position.segment),
                            content_.segments.end());
    content_.segments[recovered.position.segment].resize(recovered.position.offset);
  }
  return recovered;
}

}  // namespace patronus::sim
