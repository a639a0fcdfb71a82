// Writes that take several entries, and those that must wait for them (long_writes/README.md).
#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/mutant.h"
#include "core/state/audit/audit.h"
#include "core/state/kv/leases/lease_ends.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/writes.h"
#include "core/state/redis/long_unit.h"
#include "core/state/redis/writes.h"
#include "core/state/store.h"

namespace patronus {

// A checkpoint can begin only while no long write runs. So new long writes may join running ones only for a
// limited time.
bool Store::may_begin_long_write() const {
  return long_writes_.empty() || (long_writes_.size() < limits::kLongWritesMax &&
                                  kv().lease_ms() - busy_since_ms_ < limits::kLongWritesJoinMs);
}

size_t Store::reserved_bytes() const {
  if (long_writes_.empty() || version() < protocol::kReservedQuota) return 0;
  size_t bytes = 0;
  for (const LongWrite& write : long_writes_) bytes += write.job.own->reserved_bytes();
  return bytes;
}

bool Store::holds_back(const WriteOp& op) const {
  if (const auto* piece = std::get_if<StagePieceOp>(&op)) return !staged_requests().has_room_for(*piece);
  if (long_writes_.empty()) return false;
  const auto* commands = std::get_if<RedisOp>(&op);
  if (commands != nullptr && commands->staged != 0 && !may_begin_long_write()) return true;
  if (commands != nullptr && MUTANT(kWriteDuringLongWrite)) return commands->staged != 0;
  if (commands != nullptr) return !kv().held_database_of(commands->application).empty();
  if (const auto* batch = std::get_if<BatchOp>(&op);
      batch != nullptr && !may_begin_long_write() && may_be_long(*batch, kv(), version()))
    return true;
  if (const auto* end = std::get_if<EndLeaseOp>(std::get_if<LeaseOp>(&op)))
    return !can_end_lease(end->id, kv(), may_begin_long_write());
  // A lease that ends in steps has ended for clients, but its id is free only after the last step.
  const auto is_ending = [&](const GrantLeaseOp& grant) {
    return !kv().find(kLeaseNamespace, to_hex(grant.id.value)) && Leases(kv()).first_of(grant.id) != nullptr;
  };
  if (const auto* grant = std::get_if<GrantLeaseOp>(std::get_if<LeaseOp>(&op))) return is_ending(*grant);
  if (const auto* imported = std::get_if<ImportEtcdOp>(&op);
      imported != nullptr && std::ranges::any_of(imported->leases, is_ending))
    return true;
  if (const std::string* ns = namespace_of(op)) return kv().is_held(*ns);
  // These may replace the keys of any namespace.
  return std::get_if<FinishRestoreOp>(std::get_if<RestoreOp>(&op)) != nullptr ||
         std::get_if<RemoveApplicationOp>(std::get_if<ApplicationOp>(&op)) != nullptr;
}

WriteResult Store::execute_redis(const RedisOp& op, Transaction& keys) {
  StagedRequests& staged = of<StagedRequests>();
  if (op.dropped != 0) staged.drop(op.application, op.dropped);
  if (op.staged == 0 || op.has_scripts) return run(op, keys);
  std::optional<redis::Unit> unit = staged.unit_of(op);
  // Without a result for the unit, its node sends it again.
  if (!unit) return {};
  staged.drop(op.application, op.staged);
  meter().add(work_of_bytes(unit->bytes()));
  RedisOp whole = op;
  whole.units = {std::move(*unit)};
  return redis::run_staged(std::move(whole), keys);
}

void Store::begin_long_write(const Command& command, BegunJob&& begun) {
  PATRONUS_INVARIANT(long_writes_.size() < limits::kLongWritesMax, "the number of long writes is limited");
  PATRONUS_INVARIANT(long_writes_.empty() || long_writes_.back().revision < applied(),
                     "long writes are ordered by their revisions");
  if (long_writes_.empty()) busy_since_ms_ = kv().lease_ms();
  long_writes_.push_back(
      {applied(), command, std::move(begun.namespaces), LongWrite::Job(std::move(begun.job))});
}

// Nothing expires in a namespace while a long write holds it, and the next long write may hold it again at
// once. So the last step removes expired keys. That may start another long write, which ends a lease with
// many keys and has no waiting client.
void Store::execute_step(const Command& command, const Stamp& stamp, Applied& applied) {
  const Index revision = std::get<LongStepOp>(command.op).revision;
  const auto write = std::ranges::find(long_writes_, revision, &LongWrite::revision);
  if (write == long_writes_.end()) return;
  // Such a lease expiry never starts a further long write, since checkpoints need a pause.
  const bool is_sequel = std::holds_alternative<LongStepOp>(write->command.op);
  step_long_write(revision, stamp, applied);
  if (!applied.finished) return;
  Terms own = terms(stamp, &applied.news);
  BegunJob begun;
  if (!is_sequel && may_begin_long_write()) own.begun = &begun;
  Transaction keys(of<Keys>(), of<ChangeLog>(), own);
  remove_expired(keys);
  end_oldest_expired_lease(keys);
  if (!begun.job) return;
  // There was no pause, so busy_since_ms_ stays.
  long_writes_.push_back(
      {own.at, command, std::move(begun.namespaces), LongWrite::Job(std::move(begun.job))});
}

void Store::step_long_write(Index revision, const Stamp& stamp, Applied& applied) {
  const auto write = std::ranges::find(long_writes_, revision, &LongWrite::revision);
  if (write == long_writes_.end()) return;
  Terms own = terms(stamp, &applied.news);
  own.at = revision;
  if (version() >= protocol::kReservedQuota) own.others_bytes -= write->job.own->reserved_bytes();
  std::optional<WriteResult> result;
  {
    Transaction keys(of<Keys>(), of<ChangeLog>(), own);
    const Work work_before = meter().done();
    result = write->job.own->step(keys);
    write->work += meter().done() - work_before;
    ++write->steps;
    if (!result) return;
    keys.release(write->namespaces);
  }
  result->revision = revision;
  result->work.value = write->work;
  applied.audit_record = audit_of(write->command, *result, stamp, version());
  // Records are ordered by their entries.
  if (applied.audit_record) applied.audit_record->index = this->applied();
  applied.finished = {write->command.origin, std::move(*result)};
  long_writes_.erase(write);
  ++long_writes_ended_;
}

std::vector<FinishedWrite> Store::finish_long_writes() {
  std::vector<FinishedWrite> all;
  while (!long_writes_.empty()) {
    Applied applied;
    step_long_write(long_writes_.front().revision, base_.stamp, applied);
    if (applied.finished) all.push_back(std::move(*applied.finished));
  }
  if (next_.keys) next_.keys->follow(of<Keys>());
  return all;
}

}  // namespace patronus
