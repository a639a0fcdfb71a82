// Requests that wait for a long write (core/state/long_writes/README.md), or are one.
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/node/requests.h"

namespace patronus {

bool Requests::is_held(const ClientRead& read) const {
  const Keys& keys = store_.kv();
  if (keys.holds().empty() || MUTANT(kReadDuringLongWrite)) return false;
  if (const auto* get = std::get_if<GetQuery>(&read.query)) return keys.is_held(get->ns);
  const auto* reached = std::get_if<ReachedQuery>(&read.query);
  return reached != nullptr && keys.is_held(reached->ns);
}

bool Requests::holds_back(const WriteOp& op) const {
  const auto* piece = std::get_if<StagePieceOp>(&op);
  if (piece == nullptr || piece->offset > 0) return store_.holds_back(op);
  size_t in_flight = store_.staged_requests().announced_bytes();
  for (const LongWrite& write : store_.long_writes()) in_flight += write.job.own->memory_bytes() / 2;
  return store_.holds_back(op) || !node_.memory.has_room_to_stage(in_flight, piece->total_bytes);
}

bool Requests::keeps_waiting(PendingWrite& write, const Applied& applied) {
  if (applied.is_long) write.stage = PendingWrite::Stage::kLong;
  // The long write has begun, so duplicates of its entry change nothing.
  if (write.stage == PendingWrite::Stage::kLong) return true;
  if (applied.result.outcome != Outcome::kHeldBack) return false;
  write.stage = PendingWrite::Stage::kHeldBack;
  write.proposed_in = {};
  // Unless the write was sent more than once, it is certain that nothing was done.
  write.sent = write.is_repeated;
  return true;
}

void Requests::finish_long_write(FinishedWrite&& finished, Effects& out) {
  const PendingWrite* waiting =
      finished.origin.incarnation == origin_ ? writes_->find(finished.origin.sequence) : nullptr;
  if (waiting == nullptr || waiting->stage != PendingWrite::Stage::kLong) return;
  out.emplace_back(Reply{waiting->request, std::move(finished.result), PersistId{}});
  writes_->resolve(finished.origin.sequence);
}

void Requests::follow_releases(Now now, Effects& out) {
  releases_ = store_.releases();
  for (ClientRead& read : std::exchange(held_reads_, {})) serve_read(now, std::move(read), out);
  std::vector<PendingWrite*> released;
  writes_->release(now.mono, [&](PendingWrite& write) {
    store_.meter().add(limits::kRequestWork + work_of_bytes(write.command.size()));
    if (holds_back(decode_command(write.command.view()).value().op)) return false;
    released.push_back(&write);
    return true;
  });
  // If the log refuses a write, it is retried later like a lost write.
  for (PendingWrite* write : released) (void)send_write(now, *write, out);
}

// Held requests may wait beyond their deadlines as long as the long write can make progress.
void Requests::expire_held(Now now, Effects& out) {
  const bool cannot_progress = node_.stops || node_.is_stuck || node_.has_no_leader(now);
  if (!cannot_progress) writes_->be_patient(now.mono);
  if (held_reads_.empty() || (now.mono < next_held_check_ && !node_.stops)) return;
  next_held_check_ = now.mono + limits::kLongWriteCheck;
  std::erase_if(held_reads_, [&](const ClientRead& read) {
    if (!node_.stops &&
        now.mono < read.deadline + (cannot_progress ? Duration{} : limits::kLongWritePatience))
      return false;
    refuse_read(read.request, cannot_progress ? ReadFailure::kNoLeader : ReadFailure::kBusy, store_.applied(),
                out);
    return true;
  });
}

}  // namespace patronus
