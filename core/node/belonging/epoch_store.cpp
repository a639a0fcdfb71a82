#include "core/node/belonging/epoch_store.h"

#include <algorithm>
#include <utility>

#include "core/base/archive.h"
#include "core/base/assert.h"
#include "core/base/limits.h"

namespace patronus {

Blob encode_epochs(const EpochRecord& record) {
  if (record.epoch == 0) return Blob();
  std::string bytes;
  Writer out(bytes);
  out.u64(record.epoch);
  out.boolean(record.confirmed);
  out.u32(static_cast<uint32_t>(record.processes.size()));
  for (const uint64_t process : record.processes) out.u64(process);
  for (const DiskEpoch& other : record.others) encode(out, other);
  return Blob(std::move(bytes));
}

std::optional<EpochRecord> decode_epochs(std::string_view bytes) {
  EpochRecord record;
  if (bytes.empty()) return record;
  Reader in(bytes);
  record.epoch = in.u64();
  record.confirmed = in.boolean();
  for (size_t n = in.count(limits::kEpochProcessesMax, 8); n > 0; --n) record.processes.push_back(in.u64());
  while (in.remaining() > 0 && record.others.size() < limits::kMembersMax) {
    record.others.push_back(decode<DiskEpoch>(in));
    if (!record.others.back().incarnation) in.fail();
  }
  if (!in.done() || record.epoch == 0 || record.processes.empty()) return std::nullopt;
  return record;
}

EpochStore::EpochStore(Incarnation own, uint64_t process, const Blob& record) : own_(own), process_(process) {
  std::optional<EpochRecord> decoded = decode_epochs(record.view());
  PATRONUS_ASSERT(decoded, "a data directory with a record that can't be decoded is not opened");
  record_ = std::move(*decoded);
}

// If no other member has confirmed the current epoch, the new process belongs to that epoch. So a data
// directory can't advance by itself, however often it starts, and an old copy can't overtake what others know
// about it.
Blob EpochStore::start() {
  if (record_.confirmed) {
    ++record_.epoch;
    record_.confirmed = false;
    record_.processes = {process_};
  } else if (record_.epoch > 0 && record_.processes.size() < limits::kEpochProcessesMax) {
    record_.processes.push_back(process_);
  }
  durable_ = record_;  // messages wait until the start is durable
  return encode_epochs(record_);
}

void EpochStore::begin_epoch(Raft& raft, RaftOutput& out) {
  if (record_.epoch > 0 && !record_.confirmed) return;
  ++record_.epoch;
  record_.confirmed = false;
  record_.processes = {process_};
  write_ = raft.store_record(encode_epochs(record_), false, out);
}

void EpochStore::confirm(const DiskEpoch& known, Raft& raft, RaftOutput& out) {
  if (known.incarnation != own_ || known.epoch != record_.epoch || record_.epoch == 0 || record_.confirmed)
    return;
  if (!std::ranges::contains(record_.processes, known.process)) return;
  record_.confirmed = true;
  (void)raft.store_record(encode_epochs(record_), false, out);
}

void EpochStore::keep(std::vector<DiskEpoch> others, Raft& raft, RaftOutput& out) {
  if (others == record_.others) return;
  record_.others = std::move(others);
  (void)raft.store_record(encode_epochs(record_), true, out);
}

void EpochStore::persisted(PersistId id) {
  if (id >= write_) durable_ = record_;
}

DiskEpoch EpochStore::own() const {
  return {own_, durable_.epoch, durable_.epoch > 0 ? durable_.processes.back() : 0};
}

DiskEpoch EpochStore::kept(Incarnation of) const {
  for (const DiskEpoch& one : record_.others) {
    if (one.incarnation == of) return one;
  }
  return {};
}

}  // namespace patronus
