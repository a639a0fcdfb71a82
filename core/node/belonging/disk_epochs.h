// Detects disks that were rolled back: restored from an old copy, or truncated in a way that looks like a
// clean end. Such a node has forgotten votes and entries that others rely on, and still has the incarnation
// that they know.
//
// A data directory counts its *epochs*. An epoch begins when a process starts, and from time to time while it
// runs, but only once another member has the previous epoch on its disk. Processes that start before that
// belong to the same epoch, and are distinguished by their numbers. Epoch and process are durable before they
// are announced.
//
// A node continues from an older state of its disk if it announces a lower epoch than is known, or the same
// epoch without the process that is known. An old copy can't advance by itself, however often it is started.
//
// Nodes learn epochs when they dial, and from leaders, which report those of all members. Those of members
// are kept on disk (epoch_store.h). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/belonging/epoch_store.h"
#include "core/node/event.h"

namespace patronus {

class DiskEpochs {
 public:
  // `kept`: what was on disk when this process started.
  explicit DiskEpochs(const std::vector<DiskEpoch>& kept);

  // A node has identified itself over a link that this node dialled. True if the caller must dial it again:
  // it announces an older epoch than is known, but maybe only because the connection has outlived its
  // process. If the next link says the same, the disk was rolled back.
  [[nodiscard]] bool note(const PeerIdentity& peer);
  // A node has reported an epoch, its own or another node's. True if the caller must dial that data
  // directory's node again, because a later process than the one it met has started.
  [[nodiscard]] bool hear(const DiskEpoch& told);
  // The leader has found out by comparing logs that this disk was rolled back.
  void distrust(Incarnation incarnation) { epochs_[incarnation].state = State::kRolledBack; }
  bool rolled_back(Incarnation incarnation) const { return is(incarnation, State::kRolledBack); }
  // It may have been rolled back, so its messages are ignored until that is known.
  bool is_suspected(Incarnation incarnation) const {
    return is(incarnation, State::kSuspected) || is(incarnation, State::kOutlived);
  }
  // True if it is time to tell the node (again) that its disk was rolled back.
  bool tell(Incarnation incarnation, Instant now);

  void forget() {
    epochs_.clear();
    ++version_;
  }

  // The latest known epoch of this data directory.
  std::optional<DiskEpoch> known(Incarnation incarnation) const;
  // Changes whenever an epoch was learnt.
  uint64_t version() const { return version_; }

 private:
  // kOutlived: a later process has started than the one that this node met.
  enum class State : uint8_t { kGood, kOutlived, kSuspected, kRolledBack };
  struct Known {
    uint64_t epoch = 0;
    uint64_t process = 0;
    State state = State::kGood;
    Instant next_told;
    // What was known when the node was dialled again. Its answer can't be older than that, although this node
    // may have learnt more since.
    uint64_t asked_epoch = 0;
    uint64_t asked_process = 0;

    bool ask_again(State why) {
      state = why;
      asked_epoch = epoch;
      asked_process = process;
      return true;
    }
  };
  bool is(Incarnation incarnation, State state) const {
    const auto at = epochs_.find(incarnation);
    return at != epochs_.end() && at->second.state == state;
  }
  void add(const DiskEpoch& first);

  std::map<Incarnation, Known> epochs_;
  uint64_t version_ = 0;
};

}  // namespace patronus
