// A node's disk: log segments, whose last write may not be synced yet, and the checkpoint store. A crash
// keeps any subset of that write's sectors. A checkpoint that is being committed is kept completely or not at
// all. The disk decodes the batches itself, so it knows which entries are really on disk, and which were
// before they were truncated.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/node/belonging/epoch_store.h"
#include "core/state/checkpoint.h"
#include "core/wal/recovery.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class Disk {
 public:
  // Takes a write. It is durable only after synced().
  void write(wal::Write write);
  void synced();
  bool busy() const { return pending_.has_value(); }
  // What synced() is about to make durable.
  const wal::Write& write_under_way() const { return *pending_; }

  // nullopt if its segment was removed.
  std::optional<std::vector<Entry>> read(const wal::Extent& extent) const;

  // Removes the first segment if it lies before `first_kept`. Returns false if there is nothing to remove.
  bool remove_one(uint64_t first_kept);

  // Takes a piece of a checkpoint. No piece is durable before checkpointed(), which follows the last one.
  void take(Checkpoint&& piece);
  void checkpointed();
  bool commits() const { return commit_.has_value(); }
  // What checkpointed() is about to make durable, in one piece.
  Checkpoint checkpoint_under_way() const { return {gathered_, commit_, anew_}; }

  // A snapshot received from another node, and the terms of the log entries that it covers. Durable.
  struct Arrived {
    std::string bytes;
    std::vector<Term> terms;
  };
  void keep_snapshot(Arrived arrived) { content_.arrived = std::move(arrived); }
  const std::optional<Arrived>& snapshot() const { return content_.arrived; }

  // Damages the disk in a way that no crash does: the checkpoint store, or synced parts of the log before its
  // last batch.
  void damage(Track& tape);
  bool is_damaged() const { return content_.damaged; }
  // Flips a bit of the checkpoint store while the node runs. The node reads the store only when it makes a
  // snapshot or restarts. Returns false if the checkpoint store is empty.
  bool rot(Track& tape);
  // Changes a key's value in the checkpoint store, with a fitting hash. Returns false if no key has the
  // value.
  bool forge(std::string_view value, std::string_view forgery);
  bool was_forged() const { return static_cast<bool>(forged_); }
  bool is_forged() const { return was_forged() && forged_ == incarnation_; }
  // A node has started from this disk, so earlier damage doesn't count any more.
  void trust() { content_.damaged = false; }
  // Removes all data, and notes the cluster that it belonged to.
  void quarantine(const ClusterId& cluster);
  // Replaces all data by a snapshot of the entries up to `applied`, and a log that continues it.
  void refill(std::string snapshot, Index applied, std::vector<wal::Write> log);
  const std::optional<ClusterId>& note() const { return content_.note; }
  void forget_note() { content_.note.reset(); }

  // Copies what is durable now. Replaces the previous copy.
  void copy();
  // Becomes a copy of what is durable on the other disk.
  void take_copy_of(const Disk& other) {
    content_ = other.content_;
    incarnation_ = other.incarnation_;
  }
  // The commit note (io/storage/log/commit_note.h).
  void note_commit(const EntryId& entry) { content_.commit = entry; }
  const EntryId& noted_commit() const { return content_.commit; }
  void note_outage(std::string note) { content_.outage = std::move(note); }
  const std::string& noted_outage() const { return content_.outage; }
  // The disk epochs in the copy; nullopt if there is no copy.
  std::optional<EpochRecord> copied_epochs() const;
  // Replaces the disk's content by the copy, which is then gone.
  void roll_back();
  bool is_rolled_back() const { return rolled_back_; }
  // The latest disk epoch of another node's data directory that this disk knows; 0 if none.
  DiskEpoch known_epoch(Incarnation of) const;

  // Cuts the power: each sector of the write under way is kept or lost. Returns how many were lost.
  size_t crash(Track& tape);
  void wipe();

  // True if the log names a cluster. As long as one such disk exists, no node may bootstrap another cluster.
  bool is_of_a_cluster() const;
  // Runs recovery. An interrupted last write is truncated, as in production.
  wal::Recovered recover();
  // The content of the checkpoint store: rows by key, and the position that they belong to.
  struct CheckpointStore {
    Incarnation incarnation;
    CheckpointEnd end;
    std::map<std::string, std::string> rows;
    bool installed = false;
  };
  const CheckpointStore& checkpoint_store() const { return content_.checkpoint_store; }
  // Replaces the checkpoint store by the received snapshot.
  void install(CheckpointStore checkpoint_store);
  // Restarts the log with this write, which is durable at once.
  void start_rebuild(const wal::Write& first);
  // Log and checkpoint store match again.
  void settle();
  size_t segments() const { return content_.segments.size(); }
  // The log's segments, without the zeros after what was written.
  std::vector<wal::SegmentBytes> segment_views() const;
  // Creates a data directory on an empty disk.
  void create(Incarnation incarnation);

  // The terms of the entries that are on disk, from index 1. The checkers use them to decide what is durable.
  const std::vector<Term>& durable_terms() const { return content_.durable; }
  // The terms of the entries that this incarnation's data directory had when it was wiped or rolled back.
  const std::vector<Term>& wiped_terms(Incarnation incarnation) { return wiped_[incarnation]; }
  // The votes of this incarnation's data directory by term, also if it was wiped since.
  const std::map<Term, NodeId>& votes(Incarnation incarnation) { return votes_[incarnation]; }
  Incarnation incarnation() const { return incarnation_; }

 private:
  void put(uint64_t segment, uint64_t offset, std::string_view bytes);
  void flip_a_bit(Track& tape);
  void read_back(const wal::Write& write);

  // The part that copy() copies.
  struct Content {
    std::map<uint64_t, std::string> segments;
    CheckpointStore checkpoint_store;
    std::optional<Arrived> arrived;
    std::optional<ClusterId> note;
    std::vector<Term> durable;
    std::vector<Term> installed_terms;
    EpochRecord epochs;
    EntryId commit;
    std::string outage;
    // Where the last batch that was synced begins.
    uint64_t last_segment = 0;
    uint64_t last_offset = 0;
    bool damaged = false;
  };

  Content content_;
  std::optional<Content> copy_;
  std::optional<wal::Write> pending_;
  std::vector<Row> gathered_;  // of the checkpoint under way
  bool anew_ = false;          // the checkpoint under way replaces all rows
  std::optional<CheckpointEnd> commit_;
  bool rolled_back_ = false;
  std::map<Incarnation, std::vector<Term>> wiped_;
  std::map<Incarnation, std::map<Term, NodeId>> votes_;
  Incarnation incarnation_;
  Incarnation forged_;
};

}  // namespace patronus::sim
