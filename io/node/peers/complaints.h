// Decides which problems with other nodes are logged: a problem that lasts is logged once, not at every
// attempt.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "core/base/time.h"
#include "io/base/limits.h"

namespace patronus {

// Problems of one address that this node dials.
class Complaint {
 public:
  // True if the text should be logged: it differs from the last one, which was logged some time ago.
  [[nodiscard]] bool admit(const std::string& text, Instant now) {
    const bool lately = was_told() && now - told_at_ < limits::kPeerComplaintPause;
    if (text == told_ || lately) return false;
    told_ = text;
    told_at_ = now;
    return true;
  }
  // The problem is solved.
  void settle() { told_.clear(); }
  bool was_told() const { return !told_.empty(); }

 private:
  std::string told_;
  Instant told_at_;
};

// Problems of nodes that dial this one, which are known only by the text of the problem. A text that was not
// repeated for a while counts as new again.
class Complaints {
 public:
  [[nodiscard]] bool admit(const std::string& text, Instant now) {
    std::erase_if(heard_, [&](const auto& one) { return now - one.second > limits::kPeerComplaintKept; });
    const auto at = heard_.find(text);
    if (at != heard_.end()) at->second = now;
    if (at != heard_.end() || heard_.size() >= limits::kPeerComplaintsMax) return false;
    heard_.emplace(text, now);
    return true;
  }

 private:
  std::map<std::string, Instant> heard_;  // by text: when it was last seen
};

}  // namespace patronus
