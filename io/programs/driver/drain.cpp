// How a node stops serving: told to stop, drained by an operator, or removed from the cluster.
#include <algorithm>
#include <utility>

#include "io/base/limits.h"
#include "io/programs/driver/driver.h"
#include "io/services/events/limits.h"

namespace patronus {

void Driver::drain(Duration grace) {
  if (draining_ && !draining_->until_removed) return;
  now_ = ports_.now();
  const Instant listener_closes =
      draining_ ? std::min(draining_->listener_closes, now_.mono + grace) : now_.mono + grace;
  draining_ = Draining{listener_closes, listener_closes + limits::kDrainTimeout};
  dispatcher_.set_draining(true);
  step(Drain{true});
}

// Unlike drain() this keeps all listeners open and still answers requests. Only the health checks change.
bool Driver::drain_for_operator(bool on, const std::string& by) {
  if (draining_ || (!on && node_.is_leaving())) return false;
  now_ = ports_.now();
  ports_.log(
      {NoticeKind::kOperator, by + (on ? " started draining this node" : " returned this node to service")});
  step(Drain{on});
  services_.cluster.maintenance_ends = on ? now_.mono + limits::kNodeMaintenanceMax : Instant{};
  // At once, since the operator may stop the node next.
  api::keep_drain_mark(services_.cluster, *this, now_);
  return true;
}

// A node that is being removed sends its clients elsewhere first, like one that was told to stop. It stays a
// member until the removal is committed.
void Driver::drain_if_leaving() {
  if (draining_ || !node_.is_leaving()) return;
  draining_ = Draining{now_.mono + leave_grace_, Instant::never(), false, true};
  dispatcher_.set_draining(true);
}

void Driver::continue_drain() {
  etcd_.close_listener(now_);
  if (draining_->left || now_.mono < draining_->listener_closes) return;
  http_.close_listener(now_);
  redis_.close_listener();
  etcd_.refuse_calls();
  if (draining_->until_removed) return;
  // Finish the current checkpoint too, so that the next start has less log to replay. But a large one on a
  // slow disk must not keep the node from stopping (simulator, seed 865).
  const bool is_late = now_.mono >= draining_->listener_closes + limits::kDrainCheckpointPatience;
  const bool checkpointed = !checkpoint_since_ || checkpoint_waits_ || log_is_full_ || is_late;
  const bool idle = http_.may_end() && redis_.may_end() && etcd_.may_end() &&
                    !ports_.has_arrivals(ListenPort::kHttp) && node_.may_leave(now_) && checkpointed;
  if (!idle && now_.mono < draining_->leave_by) return;
  draining_->left = true;
  links_.say_goodbye();
  if (!removed_) {
    ports_.drained();
    return;
  }
  stopped_ = true;
  ports_.stop(*removed_);
}

// A node that serves with a majority goes on: the refusing node may itself belong to a cluster of copies.
void Driver::on_refused(peer::Refusal why, const std::string& text) {
  if (stopped_ || removed_ || node_.vouches(now_)) return;
  if (why == peer::Refusal::kRevoked) leave_as_removed(text);
  if (why != peer::Refusal::kCopy) return;
  is_copy_ = true;
  stopped_ = true;
  ports_.stop(text);
}

// The core has just failed all pending requests. Their clients get that answer before the connections close;
// new clients find the listener closed. A drain that is already running continues, but no longer than
// kRemovedPatience.
void Driver::leave_as_removed(std::string reason) {
  removed_ = std::move(reason);
  const Instant leave_by = now_.mono + limits::kRemovedPatience;
  if (draining_) {
    draining_->listener_closes = std::min(draining_->listener_closes, now_.mono);
    draining_->leave_by = std::min(draining_->leave_by, leave_by);
    draining_->until_removed = false;
  } else {
    draining_ = Draining{now_.mono, leave_by};
    dispatcher_.set_draining(true);
  }
}

}  // namespace patronus
