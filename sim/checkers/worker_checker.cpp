#include "sim/checkers/worker_checker.h"

#include <algorithm>
#include <optional>

#include "core/state/kv/collections/long_string.h"
#include "core/state/redis/holdings.h"
#include "sim/workload/wire.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

std::multiset<std::string> queued_elements(const Keys& keys) {
  std::multiset<std::string> all;
  if (const std::optional<KeyView> queue = keys.find(kWorkerSpace, kWorkerQueue)) {
    keys.elements().of(CollectionHead::of(queue->head).id).rows.for_each(0, SIZE_MAX, false, [&](auto& row) {
      all.emplace(row.value);
      return true;
    });
  }
  return all;
}

}  // namespace

void WorkerChecker::after_commit(const Entry& entry, const Applied& applied, const Keys& keys) {
  // The end of a holder comes first in an entry.
  std::erase_if(waiting_, [&](const Ticket& ticket) { return !redis::is_holding(keys, ticket.first); });
  if (applied.origin) {
    const WriteOp op = decode_command(entry.payload.view()).value().op;
    if (const auto* holder = std::get_if<RedisHolderOp>(&op)) follow_holder(*holder, keys);
    for (size_t i = 0; i < applied.result.units.size(); ++i)
      follow_unit(std::get<RedisOp>(op).units[i], applied.result.units[i], keys);
  }
  account_for_elements(keys);
  follow_counter(keys);
  consumers_.after_commit(keys);
}

// Each write adds one to what its client has read.
void WorkerChecker::follow_counter(const Keys& keys) {
  const std::optional<KeyView> counter = keys.find(kWorkerSpace, kWorkerCounter);
  if (!counter) return;
  counter_ = static_cast<int64_t>(counter->version);
  const std::string value = counter->type == ValueType::kLongString
                                ? read_long_string(keys, kWorkerSpace, *counter).value()
                                : std::string(counter->value);
  if (value != std::to_string(counter_))
    throw Violation("counter", "it is " + value + " after " + std::to_string(counter_) +
                                   " writes, so one of them is based on an outdated value");
}

void WorkerChecker::follow_unit(const redis::Unit& unit, const redis::UnitResult& result, const Keys& keys) {
  if (unit.database != 2 || unit.ran || result.lacks_holder || consumers_.follow_unit(unit, result, keys))
    return;
  redis::Unpacker commands(unit.commands.view());
  const redis::Words args = commands.next();
  std::string_view bytes = result.reply;
  const model::Json reply = take_redis_reply(bytes).value();
  if (args.size() == 3 && reply.is<int64_t>()) {
    if (args[1] == kWorkerQueue) listed_.emplace(args[2]);
    if (args[1] == kWorkerChannel) published_.emplace_back(args[2]);
  }
  if (!unit.waiter) return;
  const Ticket ticket{unit.waiter->holder, unit.waiter->ticket};
  if (result.wait) {
    if (std::ranges::count(waiting_, ticket) == 0) waiting_.push_back(ticket);
  } else if (reply.is<model::List>()) {
    follow_pop(*unit.waiter, reply.get(1).to_str().substr(1), keys);
  } else if (!redis::is_waiting(keys, *unit.waiter)) {
    std::erase(waiting_, ticket);
  }
}

void WorkerChecker::follow_pop(const redis::Waiter& waiter, const std::string& element, const Keys& keys) {
  const Ticket ticket{waiter.holder, waiter.ticket};
  const auto earlier = static_cast<size_t>(std::ranges::find(waiting_, ticket) - waiting_.begin());
  if (earlier > queued_elements(keys).size() && !waiter.overtakes)
    throw Violation("queue", element + " is popped although " + std::to_string(earlier) +
                                 " clients have waited longer, and too few elements are left for them");
  woken_ += std::erase(waiting_, ticket);
  // It may have returned in this entry.
  const size_t returned = std::erase_if(held_, [&](const auto& held) {
    return held.second == element && !redis::is_holding(keys, held.first.first);
  });
  if (listed_.erase(element) + returned == 0) throw Violation("queue", element + " is popped twice");
  if (!held_.emplace(ticket, element).second) throw Violation("queue", "one pop takes two elements");
  ++pops_[element];
}

void WorkerChecker::follow_holder(const RedisHolderOp& op, const Keys& keys) {
  const auto has_ended = [&](uint64_t ticket) { return !redis::is_waiting(keys, {op.holder, ticket}); };
  for (const std::vector<uint64_t>* tickets : {&op.delivered, &op.left}) {
    for (const uint64_t ticket : *tickets) {
      if (has_ended(ticket)) std::erase(waiting_, Ticket{op.holder, ticket});
    }
  }
  for (const uint64_t ticket : op.delivered) {
    const auto held = held_.find({op.holder, ticket});
    if (held == held_.end() || !has_ended(ticket) || queued_elements(keys).contains(held->second)) continue;
    delivered_.insert(held->second);
    held_.erase(held);
  }
}

void WorkerChecker::account_for_elements(const Keys& keys) {
  returned_ += std::erase_if(held_, [&](const auto& held) {
    if (redis::is_waiting(keys, {held.first.first, held.first.second})) return false;
    listed_.insert(held.second);
    return true;
  });
  const std::multiset<std::string> found = queued_elements(keys);
  const auto [expected, got] = std::ranges::mismatch(listed_, found);
  if (expected == listed_.end() && got == found.end()) return;
  const bool is_lost = expected != listed_.end() && !found.contains(*expected);
  throw Violation("queue", is_lost
                               ? *expected + " is lost: it is not in the list, and no node has delivered it"
                               : *got + " is in the list once too often");
}

void WorkerChecker::popped(const std::string& element) {
  if (++receipts_[element] > pops_[element])
    throw Violation("queue", "clients get " + element + " more often than the log has popped it");
}

void WorkerChecker::counted(int64_t number) {
  if (number > counter_ || !counted_.insert(number).second)
    throw Violation("counter", "a client is told that it has counted to " + std::to_string(number) +
                                   ", which " +
                                   (number > counter_ ? "is not committed" : "another one was told too"));
}

void WorkerChecker::heard(const std::string& before, const std::string& message) const {
  const auto at = std::ranges::find(published_, message);
  if (at == published_.end())
    throw Violation("channel", "a subscriber gets " + message + ", which is not committed");
  if (!before.empty() && (at == published_.begin() || at[-1] != before))
    throw Violation("channel", "a subscriber gets " + message + " after " + before + ", unlike the log");
}

void WorkerChecker::at_end() const {
  const auto unseen = static_cast<uint64_t>(
      std::ranges::count_if(delivered_, [&](const std::string& job) { return !receipts_.contains(job); }));
  if (unseen > missed_pops_)
    throw Violation("queue", "nodes have delivered " + std::to_string(unseen) +
                                 " elements that no client got, but " + std::to_string(missed_pops_) +
                                 " pops had no reply");
  if (static_cast<uint64_t>(counter_) > counted_.size() + missed_counts_)
    throw Violation("counter", "it is " + std::to_string(counter_) + ", more than clients may have counted");
}

void WorkerChecker::report(std::map<std::string, uint64_t>& counts) const {
  counts["element delivered"] = delivered_.size();
  counts["element awaited"] = woken_;
  counts["element returned"] = returned_;
  counts["counter raised"] = counted_.size();
  consumers_.report(counts);
}

}  // namespace patronus::sim
