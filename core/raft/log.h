// The log: the entries in memory, how many of them are on disk, and the configurations among them. Older
// entries may still be on disk alone (stored_log.h).
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/raft/base.h"
#include "core/raft/configuration.h"
#include "core/raft/entry.h"
#include "core/raft/stored_log.h"

namespace patronus {

class Log {
 public:
  // Takes what recovery found; all of it is on disk. `base` is the last entry that the checkpoint store
  // contains. The entries begin right after it or earlier and reach at least up to it; judge_boot() has
  // checked that. Entries up to the base are kept for followers that lack them. `stored` is empty, or ends
  // right before the entries.
  explicit Log(std::vector<Entry> entries, Base base = {}, StoredLog stored = {});

  // The last entry that has left memory; 0 if none has. Memory holds the entries after it.
  Index base_index() const { return place_.index; }
  // The same for the disk: the log can supply all entries after this one.
  Index stored_base() const { return stored_.empty() ? place_.index : stored_.base(); }
  Index last_index() const { return Index{place_.index.value + entries_.size()}; }
  Term last_term() const { return entries_.empty() ? place_.term : entries_.back().term; }
  Stamp last_stamp() const { return entries_.empty() ? place_.stamp : entries_.back().stamp; }
  // The term of an entry; 0 for index 0. nullopt after the end of the log and before stored_base().
  std::optional<Term> term_at(Index index) const;
  // True if at() and slice() can return the entry: it is in memory, or was read back.
  bool is_loaded(Index index) const {
    return index > place_.index ? index <= last_index() : !stored_.loaded_from(index).empty();
  }
  const Entry& at(Index index) const;
  bool empty() const { return last_index() == Index{}; }
  // Encoded size of all entries in memory.
  size_t bytes() const { return bytes_after(place_.index); }
  // The same for those after this one, also on disk. There it counts whole stretches.
  size_t bytes_after(Index index) const;
  size_t stored_bytes() const { return bytes() + stored_.bytes(); }
  // The memory that the entries after `after` and up to `through` take.
  size_t memory_of(Index after, Index through) const;
  // True if a member with the log up to `match` is further behind than this, or than limits::kLagBytesMax.
  bool is_far_ahead_of(Index match, uint64_t entries_max) const {
    return last_index().value - match.value > entries_max || bytes_after(match) > limits::kLagBytesMax;
  }
  size_t size() const { return entries_.size(); }
  // True if there may be no space for another entry of the maximum size.
  bool full() const { return bytes() + limits::kEntryBytesMax + Entry::kHeaderBytes > limits::kLogBytesMax; }

  // Entries from `first` on, up to the limits, but at least one. `first` must be loaded, or after the end.
  std::vector<Entry> slice(Index first, size_t bytes_max, size_t entries_max) const;

  // Adds entries at the end. `id` is the disk write that contains them.
  void append(std::span<const Entry> entries, PersistId id);
  // Removes the entries from `first` on, because they conflict with the leader's. Disk writes that are still
  // running then only confirm the entries before `first`. Otherwise, an old write could mark new entries with
  // the same indexes as durable.
  void truncate_from(Index first);
  // The index up to which compact_first() would remove entries.
  Index first_compacted() const {
    return stored_.empty() ? place_.index.next() : stored_.first_stretch().last;
  }
  // Removes the oldest entry, or the oldest stretch of those on disk. They must be applied, and part of a
  // durable checkpoint.
  void compact_first();
  // Leaves the oldest entry in memory to the disk, on the same conditions. It joins a stretch of at most
  // about `stretch_bytes`.
  void store_first(size_t stretch_bytes);
  // For the entries that are read back.
  StoredLog& stored() { return stored_; }
  const StoredLog& stored() const { return stored_; }

  // Entries up to this index may be deleted from disk. The base entry itself stays: after a restart, the node
  // needs its term to send the next entry to a member that has everything before it.
  Index needless_on_disk() const { return stored_base().prev(); }

  // Write `id` and all earlier ones are durable.
  void persisted(PersistId id);
  // Up to this index, the current log is on disk.
  Index durable() const { return durable_; }
  // The disk write that makes everything up to `index` durable; 0 if it already is.
  PersistId write_of(Index index) const;

  // This process has compared its log with that of the leader of `term`: both are equal up to `index`.
  void mark_equal_to_leader(Term term, Index index);
  // How far the log is known to equal that of the leader of `term`; 0 if it wasn't compared with it.
  Index equal_to_leaders(Term term) const { return compared_in_ == term ? equal_until_ : Index{}; }

  // The latest configuration in the log, committed or not; empty if there is none. Valid until the log
  // changes.
  const Configuration& configuration() const;
  Index configuration_index() const;
  // Index of the latest configuration in the log that contains this member; 0 if there is none.
  Index latest_membership(const NodeId& id, Incarnation incarnation) const;
  // True if the node has a vote in the last committed configuration or in a later one.
  bool may_vote(const NodeId& id, Incarnation incarnation, Index commit) const;

 private:
  struct WriteUnderWay {
    PersistId id;
    Index last;
  };
  struct PlacedConfiguration {
    Index index;
    Configuration configuration;
  };
  struct Place {
    Index index;
    Term term;
    Stamp stamp;
  };

  void note_configuration(const Entry& entry);
  void drop_first();
  // The bytes of all entries that memory has ever had, up to this one.
  size_t end_of(Index index) const { return ends_[index.value - place_.index.value]; }
  const Entry& entry_at(Index index) const { return entries_[index.value - place_.index.value - 1]; }

  StoredLog stored_;  // ends at `place_`, unless it is empty
  Place place_;       // of the last entry that has left memory
  std::deque<Entry> entries_;
  std::deque<size_t> ends_{0};  // for that place and each entry
  Index durable_;
  Index equal_until_;
  Term compared_in_;
  std::deque<WriteUnderWay> under_way_;
  // The last compacted configuration, if any, and those in the log.
  std::deque<PlacedConfiguration> configurations_;
};

// True if a log that ends with (last_term, last_index) is at least as up to date as the other (Raft paper,
// section 5.4.1).
inline bool at_least_as_new(Term last_term, Index last_index, Term other_term, Index other_index) {
  return last_term != other_term ? last_term > other_term : last_index >= other_index;
}

}  // namespace patronus
