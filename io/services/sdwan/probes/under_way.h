// Sent probes, by sequence number. Finished probes are remembered for a while, so that late and repeated
// answers are recognised.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "core/base/time.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/probe.h"
#include "io/services/sdwan/probes/target.h"

namespace patronus::sdwan {

enum class ProbeState : uint8_t {
  kWaiting,
  kAnswered,
  kOver,  // an answer would be too late
};

struct SentProbe {
  std::shared_ptr<Target> target;
  std::shared_ptr<const SiteKey> key;      // the key that it was made with
  std::shared_ptr<const SiteKey> far_key;  // the key of its inner probe
  probe::Nonce nonce{};
  probe::Nonce inner_nonce{};
  Instant sent;
  ProbeState state = ProbeState::kWaiting;
  bool is_forged = false;  // for paths: an answer arrived that the second site has not made
};

class ProbesUnderWay {
 public:
  // The sequence number of the next probe that is added.
  uint64_t next() const { return first_ + probes_.size(); }
  void add(SentProbe&& probe) {
    (probe.target->is_path ? waiting_paths_ : waiting_endpoints_).push_back(next());
    probes_.push_back(std::move(probe));
  }
  // Null if it was never sent or is forgotten.
  SentProbe* find(uint64_t sequence) {
    return sequence < first_ || sequence >= next() ? nullptr : &probes_[sequence - first_];
  }

  // Calls over(probe) for each probe whose timeout has expired, the oldest first.
  template <typename Over>
  void expire(Instant now, Over over) {
    expire(waiting_endpoints_, limits::kProbeTimeout, now, over);
    expire(waiting_paths_, limits::kPathProbeTimeout, now, over);
    while (!probes_.empty() && (probes_.front().sent + limits::kProbeRemembered <= now ||
                                probes_.size() > limits::kProbesRemembered)) {
      probes_.pop_front();
      ++first_;
    }
  }
  // Stops waiting for all pending probes without counting them as lost.
  void give_up() {
    for (SentProbe& probe : probes_)
      if (probe.state == ProbeState::kWaiting) probe.state = ProbeState::kOver;
    waiting_endpoints_.clear();
    waiting_paths_.clear();
  }
  // When expire() must be called.
  Instant deadline() {
    return std::min(due(waiting_endpoints_, limits::kProbeTimeout),
                    due(waiting_paths_, limits::kPathProbeTimeout));
  }
  size_t size() const { return probes_.size(); }

 private:
  using Sequences = std::deque<uint64_t>;

  // The oldest pending probe; null if there is none. Removes those that were answered or forgotten.
  SentProbe* front(Sequences& waiting) {
    while (!waiting.empty()) {
      SentProbe* probe = find(waiting.front());
      if (probe != nullptr && probe->state == ProbeState::kWaiting) return probe;
      waiting.pop_front();
    }
    return nullptr;
  }
  Instant due(Sequences& waiting, Duration patience) {
    const SentProbe* probe = front(waiting);
    return probe == nullptr ? Instant::never() : probe->sent + patience;
  }
  template <typename Over>
  void expire(Sequences& waiting, Duration patience, Instant now, Over over) {
    for (SentProbe* probe = front(waiting); probe != nullptr && probe->sent + patience <= now;
         probe = front(waiting)) {
      probe->state = ProbeState::kOver;
      over(*probe);
    }
  }

  std::deque<SentProbe> probes_;
  uint64_t first_ = 0;
  Sequences waiting_endpoints_;
  Sequences waiting_paths_;
};

}  // namespace patronus::sdwan
