// Measures the pools of the node's memory budget, and applies backpressure when writes outrun checkpoints.
// The backlog is the changes that no checkpoint contains yet. As it nears its limit, a checkpoint begins;
// then the checkpoint becomes urgent; then the leader throttles the applications that cause the backlog; and
// at the limit this node stops applying entries until some of the backlog is written.
#pragma once

#include <cstddef>

#include "core/node/checkpointer.h"
#include "core/node/context.h"

namespace patronus {

class MemoryKeeper : public Duty {
 public:
  MemoryKeeper(NodeContext& node, Checkpointer& checkpointer) : Duty(node), checkpointer_(checkpointer) {}

  // Measures the pools. Call this whenever a pool may have shrunk.
  void count();
  // Call this after each applied entry, with the work that it took.
  void applied(Work work) {
    uncounted_ += work;
    if (uncounted_ >= count_work_) count_growth();
  }
  void on_report(const MemoryHeld& held);

  [[nodiscard]] bool pauses_apply() const { return is_full_ && checkpointer_.can_go_on(store_); }
  // True if the backlog is so large that a leader throttles the applications that cause it.
  [[nodiscard]] bool is_backlogged() const { return is_backlogged_; }

  [[nodiscard]] size_t cached_log_max() const { return cached_log_max_; }

  void step(Now now, Effects& out);

 private:
  void count_growth();

  Checkpointer& checkpointer_;
  Work uncounted_ = 0;
  Work count_work_ = 0;
  size_t cached_log_max_ = 0;  // these three are as of the last count
  bool is_backlogged_ = false;
  bool is_full_ = false;
};

}  // namespace patronus
