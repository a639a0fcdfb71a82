// When the next question for reads may begin: a leader's round of heartbeats, or a node's request for a read
// index. A read needs a question that began after it. If answers come soon, one question is under way and the
// reads gather behind it. If they come from far, questions follow each other at a fraction of the round trip,
// so that a read doesn't wait for the line twice.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus {

class ReadWindow {
 public:
  // Questions under way.
  size_t size() const { return questions_.size(); }
  bool has(uint64_t number) const {
    return !questions_.empty() && questions_.front().number <= number && number <= questions_.back().number;
  }
  // From then on, another question may begin.
  Instant opens_at() const {
    if (questions_.empty()) return Instant{};
    if (quickest_ < limits::kFarRoundTrip || size() >= limits::kReadQuestionsMax) return Instant::never();
    return questions_.back().began + quickest_ / limits::kReadQuestionsPerRoundTrip;
  }

  // Numbers must rise.
  void begin(Instant now, uint64_t number) { questions_.push_back({number, now}); }
  // An answer also counts for all earlier questions, since their reads began even earlier.
  void answered(Instant now, uint64_t number) {
    while (!questions_.empty() && questions_.front().number <= number) {
      note_round_trip(now, now - questions_.front().began);
      questions_.pop_front();
    }
  }
  // No answers are expected any more.
  void clear() { questions_.clear(); }

 private:
  struct Question {
    uint64_t number;
    Instant began;
  };

  // Under load most answers wait for a processor, so the quickest recent one counts.
  void note_round_trip(Instant now, Duration took) {
    if (took > quickest_ && now < quickest_until_) return;
    quickest_ = took;
    quickest_until_ = now + limits::kNearMemory;
  }

  std::deque<Question> questions_;
  Duration quickest_{};
  Instant quickest_until_;
};

}  // namespace patronus
