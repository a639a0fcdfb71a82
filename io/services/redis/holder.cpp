#include "io/services/redis/holder.h"

#include <algorithm>
#include <chrono>

#include "core/node/limits.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {

uint64_t Holder::id(Now now) {
  if (id_ == 0) {
    id_ = gateway_.random_word() | 1U;
    has_begun_ = false;
    renewed_ = now.mono;
    notes_ticket_ = 0;
    send_notes(now);
  }
  return id_;
}

uint64_t Holder::note(Subscription subscription, Now now) {
  (void)id(now);
  notes_.push_back(std::move(subscription));
  return confirmed_ + notes_.size();
}

void Holder::lose(uint64_t id) { is_lost_ = is_lost_ || id == id_; }

bool Holder::take_loss(Now now) {
  // Lease time stands still while a leader is elected.
  const Duration timeout = std::chrono::milliseconds(limits::kRedisHolderMs) + 2 * gateway_.contact_timeout();
  if (!std::exchange(is_lost_, false) && (id_ == 0 || now.mono - renewed_ < timeout)) return false;
  id_ = 0;
  confirmed_ += notes_.size();
  notes_.clear();
  return true;
}

void Holder::submit(RedisHolderOp&& op, Now now) {
  ClientWrite write;
  write.op = op;
  sent_.emplace(++last_ticket_, std::move(op));
  gateway_.submit({this, RequestId{last_ticket_}}, std::move(write), now, limits::kExpiryRetry);
}

void Holder::send_notes(Now now) {
  RedisHolderOp op{id_, !has_begun_};
  size_t bytes = 0;
  for (const Subscription& subscription : notes_) {
    if (op.subscriptions.size() == limits::kRedisUnitsMax || bytes > limits::kMiB) break;
    bytes += subscription.name.size();
    op.subscriptions.push_back(subscription);
  }
  notes_ticket_ = last_ticket_ + 1;
  submit(std::move(op), now);
}

// These are sent at once. Until the cluster knows of a delivery, a failure of this node would deliver the
// element twice.
void Holder::send_ends(Now now) {
  std::vector<std::pair<Waiter, bool>> all = std::exchange(ends_, {});
  for (auto at = all.begin(); at != all.end();) {
    RedisHolderOp op{at->first.holder};
    op.begins = op.holder == id_ && !has_begun_;
    for (size_t count = 0; at != all.end() && at->first.holder == op.holder && count < limits::kRedisUnitsMax;
         ++at, ++count)
      (at->second ? op.delivered : op.left).push_back(at->first.ticket);
    submit(std::move(op), now);
  }
}

void Holder::flush(Now now, const std::function<bool()>& is_needed) {
  if (now.mono < not_before_) return;
  send_ends(now);
  const bool is_due = now.mono - renewed_ >= limits::kRedisHolderRenewal;
  if (id_ == 0 || notes_ticket_ != 0 || (notes_.empty() && !is_due)) return;
  if (!notes_.empty() || is_needed()) return send_notes(now);
  id_ = 0;
}

Instant Holder::deadline() const {
  if (is_lost_) return Instant{};
  const bool may_send = id_ != 0 && notes_ticket_ == 0;
  if (!ends_.empty() || (may_send && !notes_.empty())) return not_before_;
  return may_send ? std::max(not_before_, renewed_ + limits::kRedisHolderRenewal) : Instant::never();
}

void Holder::answered(RequestId ticket, const Answer& answer, Now now) {
  const auto& result = std::get<WriteResult>(answer);
  const RedisHolderOp op = std::move(sent_.extract(ticket.value).mapped());
  const bool had_notes = ticket.value == notes_ticket_;
  if (had_notes) notes_ticket_ = 0;
  if (result.outcome == Outcome::kNoSuchLease) return lose(op.holder);
  is_failing_ = result.outcome != Outcome::kOk && result.outcome != Outcome::kQuotaExceeded;
  for (size_t i = is_failing_ ? 0 : result.number; i < op.left.size(); ++i)
    end_wait({op.holder, op.left[i]}, false);
  if (is_failing_) {
    for (const uint64_t delivered : op.delivered) end_wait({op.holder, delivered}, true);
    not_before_ = now.mono + limits::kRedisHolderRetry;
  }
  // Elements can't return while a long write holds their database.
  if (!op.left.empty() && result.number == 0) not_before_ = now.mono + limits::kRedisHolderRetry;
  if (is_failing_ || op.holder != id_) return;
  has_begun_ = true;
  renewed_ = now.mono;
  if (!had_notes) return;
  notes_.erase(notes_.begin(), notes_.begin() + std::ssize(op.subscriptions));
  confirmed_ += op.subscriptions.size();
  if (result.outcome == Outcome::kOk) return;
  refused_ = confirmed_;
  // Unsubscribes need no quota, but were refused along with the rest. Queue them again, unless a later update
  // replaces them.
  for (const Subscription& subscription : op.subscriptions) {
    const auto is_same = [&](const Subscription& later) { return later.name == subscription.name; };
    if (subscription.clients == 0 && std::ranges::none_of(notes_, is_same)) notes_.push_back(subscription);
  }
}

}  // namespace patronus::redis
