#include "core/node/belonging/disk_epochs.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/belonging/limits.h"

namespace patronus {
namespace {

// True if the peer's disk is in a later epoch, or in the same one and that process has used it.
bool comes_after(const PeerIdentity& peer, uint64_t epoch, uint64_t process) {
  if (peer.epoch != epoch) return peer.epoch > epoch;
  return std::ranges::contains(peer.processes, process);
}

}  // namespace

DiskEpochs::DiskEpochs(const std::vector<DiskEpoch>& kept) {
  if (MUTANT(kForgetEpochs)) return;
  for (const DiskEpoch& epoch : kept) add(epoch);
}

void DiskEpochs::add(const DiskEpoch& first) {
  // Incarnations are random, so it doesn't matter which one is evicted.
  if (epochs_.size() >= limits::kDiskEpochsMax) epochs_.erase(epochs_.begin());
  ++version_;
  epochs_[first.incarnation] = {first.epoch, first.process, State::kGood, {}, 0, 0};
}

bool DiskEpochs::note(const PeerIdentity& peer) {
  // A node announces no epoch while its disk has none.
  const bool counts = peer.epoch > 0 && !peer.processes.empty();
  const uint64_t process = counts ? peer.processes.back() : 0;
  const auto known = epochs_.find(peer.incarnation);
  if (known == epochs_.end()) {
    if (!counts) return false;
    add({peer.incarnation, peer.epoch, process});
    return false;
  }
  Known& one = known->second;
  if (one.state == State::kRolledBack || MUTANT(kTrustOldDisk)) return false;
  const bool is_same = peer.epoch == one.epoch && process == one.process;
  const bool is_newer = !is_same && comes_after(peer, one.epoch, one.process);
  if (is_newer || is_same) {
    if (is_newer) ++version_;
    one.epoch = peer.epoch;
    one.process = process;
    one.state = State::kGood;
    return false;
  }
  if (one.state != State::kSuspected) return one.ask_again(State::kSuspected);
  if (comes_after(peer, one.asked_epoch, one.asked_process)) return one.ask_again(State::kSuspected);
  one.state = State::kRolledBack;
  return false;
}

bool DiskEpochs::hear(const DiskEpoch& told) {
  if (told.epoch == 0) return false;
  const auto known = epochs_.find(told.incarnation);
  if (known == epochs_.end()) {
    add(told);
    return false;
  }
  Known& one = known->second;
  // Other nodes can't tell which of two processes of the same epoch came first.
  if (told.epoch <= one.epoch) return false;
  const bool is_another = told.process != one.process;
  ++version_;
  one.epoch = told.epoch;
  one.process = told.process;
  if (!is_another || one.state != State::kGood || MUTANT(kTrustOldDisk)) return false;
  return one.ask_again(State::kOutlived);
}

bool DiskEpochs::tell(Incarnation incarnation, Instant now) {
  Known& one = epochs_[incarnation];
  if (now < one.next_told) return false;
  one.next_told = now + limits::kDiskRolledBackInterval;
  return true;
}

std::optional<DiskEpoch> DiskEpochs::known(Incarnation incarnation) const {
  const auto at = epochs_.find(incarnation);
  if (at == epochs_.end() || at->second.epoch == 0) return std::nullopt;
  return DiskEpoch{incarnation, at->second.epoch, at->second.process};
}

}  // namespace patronus
