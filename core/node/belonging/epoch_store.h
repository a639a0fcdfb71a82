// The epoch of this data directory, and what it stores about those of others (disk_epochs.h explains what
// they are for).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/types.h"
#include "core/raft/raft.h"

namespace patronus {

// How often a data directory has continued.
struct DiskEpoch {
  Incarnation incarnation;
  uint64_t epoch = 0;  // 0 if unknown
  uint64_t process = 0;

  void serialize(auto& ar) {
    ar(incarnation);
    ar(epoch);
    ar(process);
  }
  friend bool operator==(const DiskEpoch&, const DiskEpoch&) = default;
};

// What a node stores of its own disk epochs and of others', beside Raft's term and vote.
struct EpochRecord {
  uint64_t epoch = 0;      // this data directory's epoch; 0 if it doesn't count them yet
  bool confirmed = false;  // another member has this epoch on its disk
  // The processes that ran in this epoch, the latest one last; at most kEpochProcessesMax.
  std::vector<uint64_t> processes{};
  // The latest known epochs of other members; at most kMembersMax.
  std::vector<DiskEpoch> others{};

  friend bool operator==(const EpochRecord&, const EpochRecord&) = default;
};
// Empty if the epoch is 0.
[[nodiscard]] Blob encode_epochs(const EpochRecord& record);
// nullopt if the bytes are not a valid record; an empty one has epoch 0.
[[nodiscard]] std::optional<EpochRecord> decode_epochs(std::string_view bytes);

class EpochStore {
 public:
  // `process`: the random number of this process. `record`: as recovered from disk; decode_epochs() must
  // accept it.
  EpochStore(Incarnation own, uint64_t process, const Blob& record);

  // Counts the start of this process. Returns the record for Raft::start().
  [[nodiscard]] Blob start();
  // Begins the next epoch, unless the current one isn't confirmed yet.
  void begin_epoch(Raft& raft, RaftOutput& out);
  // Another member has the epoch `known` on its disk. Confirms the current epoch if it is that one.
  void confirm(const DiskEpoch& known, Raft& raft, RaftOutput& out);
  // Stores what is known of the other members' epochs, so that it survives a restart.
  void keep(std::vector<DiskEpoch> others, Raft& raft, RaftOutput& out);
  // This write, and all before it, are durable.
  void persisted(PersistId id);

  const EpochRecord& record() const { return record_; }
  // This data directory's epochs as far as they are durable. Only these may be sent to others.
  const EpochRecord& durable() const { return durable_; }
  DiskEpoch own() const;
  // The stored epoch of another data directory.
  DiskEpoch kept(Incarnation of) const;

 private:
  Incarnation own_;
  uint64_t process_;
  EpochRecord record_;
  EpochRecord durable_;
  PersistId write_;  // the write that makes the current epoch durable
};

}  // namespace patronus
