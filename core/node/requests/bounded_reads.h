// For reads that accept a state of a certain age (ClientRead::max_staleness).
//
// Heartbeats alone tell a follower only that its state is at most three intervals old. But a linearizable
// read shows that the state is as recent as the moment at which that read began. So while clients ask for a
// bound, the node makes such reads by itself, often enough that theirs need not wait.
#pragma once

#include <algorithm>
#include <optional>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus {

class BoundedReads {
 public:
  // Call this when a client reads with this staleness bound.
  void wanted(Instant now, Duration bound) {
    if (bound < limits::kStalenessKeptMin || (now < desired_until_ && bound > bound_)) return;
    bound_ = bound;
    desired_until_ = now + limits::kStalenessWishKept;
  }
  // When the node must begin a read of its own, given that its state is known to be as recent as `as_of`.
  [[nodiscard]] Instant next_refresh(Instant as_of) const {
    if (desired_until_ == Instant{} || refresh_began_) return Instant::never();
    const Instant due = std::max(as_of, last_refresh_) + bound_ / 2;
    return due < desired_until_ ? due : Instant::never();
  }
  void refresh_begins(Instant now) {
    refresh_began_ = now;
    last_refresh_ = now;
  }
  void refresh_ends(bool was_served) {
    if (was_served) as_of_ = refresh_began_;
    refresh_began_.reset();
  }
  // Everything that was committed before this is applied; nullopt before the first refresh.
  [[nodiscard]] std::optional<Instant> as_of() const { return as_of_; }

 private:
  Duration bound_{};  // the lowest bound that a client has requested recently
  Instant desired_until_;
  Instant last_refresh_;
  std::optional<Instant> refresh_began_;
  std::optional<Instant> as_of_;
};

}  // namespace patronus
