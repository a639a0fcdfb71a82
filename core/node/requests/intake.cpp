#include "core/node/requests/intake.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/node/memory/limits.h"
#include "core/raft/limits.h"

namespace patronus {
namespace {

// The log counts as shared for this long after two different applications have written.
constexpr Duration kSharedPeriod = std::chrono::seconds(1);
// While the log is shared, an application may have one unit of work in flight for each kSharedStepTime that a
// commit takes, but at least kSharedWorkMin.
constexpr Work kSharedWorkMin = 64'000;
constexpr Duration kSharedStepTime = std::chrono::nanoseconds(16);
// The minimum charge of a write in a shared log, since every write is also parsed, replicated and answered.
constexpr Work kSharedWriteWork = 2'000;

}  // namespace

WriteName name_of_write(const Blob& command) {
  const Origin origin = decode_origin(command.view()).value_or(Origin{});
  return {origin.incarnation, origin.sequence};
}

bool Intake::has(const Blob& command) const {
  return !origins_.empty() && term_ == raft_.term() && origins_.contains(name_of_write(command));
}

bool Intake::has_waiting(uint64_t application, uint64_t number_max) const {
  const auto at = queues_.find(application);
  return at != queues_.end() && at->second.writes.front().number <= number_max;
}

void Intake::follow_term() {
  const Term term = raft_.is_leader() ? raft_.term() : Term{};
  if (std::exchange(term_, term) == term) return;
  queues_.clear();
  origins_.clear();
  admitted_.clear();
  admitted_work_ = 0;
  in_flight_.clear();
}

bool Intake::has_used_share(Instant now, uint64_t application) const {
  const auto own = in_flight_.find(application);
  return own != in_flight_.end() && now < shared_until_ && !MUTANT(kAdmitEverything) &&
         own->second >= std::max(kSharedWorkMin, static_cast<Work>(fastest_commit_ / kSharedStepTime));
}

bool Intake::must_wait(Instant now, const Charge& write) const {
  if (holds_large_ && write.work > TurnBudget::of_turn()) return true;
  const auto debt = debt_max_ == SIZE_MAX ? debts_.end() : debts_.find(write.application);
  return (debt != debts_.end() && debt->second.earlier + debt->second.recent > debt_max_) ||
         has_used_share(now, write.application);
}

void Intake::add_debt(size_t bytes) {
  if (last_applied_ != 0) debts_[last_applied_].recent += bytes;
}

void Intake::age_debts() {
  std::erase_if(debts_, [](const auto& debt) { return debt.second.recent == 0; });
  for (auto& [application, debt] : debts_) debt = {debt.recent, 0};
}

size_t Intake::waiting_bytes() const {
  size_t bytes = 0;
  for (const auto& [application, queue] : queues_) bytes += queue.bytes;
  return bytes;
}

Proposed Intake::add_entry(Now now, const Blob& command, bool is_of_reserve, Effects& out) {
  const bool continues = is_of_reserve && continues_long_write(command.view());
  const Proposed proposed = raft_.propose(now, EntryKind::kCommand, command, out,
                                          is_of_reserve && corrects_time(command.view()), continues);
  if (proposed == Proposed::kAccepted && !continues) remedy_bytes_ = 0;
  if (proposed != Proposed::kFull) return proposed;
  // Count the header twice: a small entry is usually a WAL batch of its own.
  const size_t bytes = remedy_bytes_ + 2 * Entry::kHeaderBytes + command.size();
  if (bytes > remedy_bytes_max_ || !is_remedy(command.view())) return proposed;
  remedy_bytes_ = bytes;
  return raft_.propose(now, EntryKind::kCommand, command, out, false, true);
}

Proposed Intake::propose(Now now, const Blob& command, Charge charge, Effects& out) {
  if (charge.work == 0) return add_entry(now, command, true, out);
  follow_term();
  if (raft_.is_transferring()) return Proposed::kTransferring;
  const uint64_t before = std::exchange(last_application_, charge.application);
  if (before != 0 && before != charge.application) shared_until_ = now.mono + kSharedPeriod;
  if (queues_.empty() && fits_beside(admitted_work_, charge.work) && !must_wait(now.mono, charge))
    return append(now, command, charge, out);
  Queue& queue = queues_[charge.application];
  if (queue.writes.empty()) queue.served = clock_;
  if (queue.bytes >= limits::kProposalsUncommittedBytesMax ||
      (queue.bytes >= limits::kWaitingBytesMin && queue.bytes + waiting_bytes() >= waiting_max_))
    return Proposed::kBusy;
  queue.bytes += command.size();
  queue.writes.push_back({command, charge.work, ++last_number_});
  origins_.insert(name_of_write(command));
  step(now, out);
  return Proposed::kAccepted;
}

Proposed Intake::append(Now now, const Blob& command, Charge charge, Effects& out) {
  const Proposed proposed = add_entry(now, command, false, out);
  if (proposed != Proposed::kAccepted) return proposed;
  const Work part = now.mono < shared_until_ ? std::max(charge.work, kSharedWriteWork) : 0;
  if (part > 0) in_flight_[charge.application] += part;
  admitted_.push_back({raft_.log().last_index(), charge, now.mono, part});
  admitted_work_ += charge.work;
  return proposed;
}

void Intake::applied(Instant now, Index index, Work work) {
  last_applied_ = 0;
  if (admitted_.empty() || admitted_.front().index != index) return;
  const auto [own_index, charge, since, part] = admitted_.front();
  last_applied_ = charge.application;
  admitted_.pop_front();
  if (part > 0) {
    const auto own = in_flight_.find(charge.application);
    own->second -= part;
    if (own->second == 0) in_flight_.erase(own);
  }
  fastest_since_ = std::min(fastest_since_, now - since);
  if (now >= period_ends_) {
    fastest_commit_ = std::exchange(fastest_since_, now - since);
    period_ends_ = now + kSharedPeriod;
  }
  admitted_work_ -= charge.work;
  const auto at = queues_.find(charge.application);
  if (at != queues_.end() && work > charge.work) at->second.served += work - charge.work;
}

void Intake::step(Now now, Effects& out) {
  if (queues_.empty()) return;
  follow_term();
  while (!queues_.empty()) {
    const auto next = std::ranges::min_element(queues_, {}, [&](const auto& pair) {
      return std::pair(must_wait(now.mono, {pair.first, pair.second.writes.front().work}),
                       pair.second.next_ends());
    });
    auto& [application, queue] = *next;
    const Waiting& write = queue.writes.front();
    if (!fits_beside(admitted_work_, write.work) || must_wait(now.mono, {application, write.work})) return;
    const Proposed proposed = append(now, write.command, {application, write.work}, out);
    if (proposed != Proposed::kAccepted && proposed != Proposed::kFull) return;
    queue.served += write.work;
    clock_ = std::max(clock_, queue.served);
    queue.bytes -= write.command.size();
    origins_.erase(name_of_write(write.command));
    queue.writes.pop_front();
    if (queue.writes.empty()) queues_.erase(next);
  }
}

}  // namespace patronus
