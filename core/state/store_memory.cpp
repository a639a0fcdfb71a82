// Estimates the memory that the state uses. The estimates are not part of the replicated state, so any
// release may change them.
#include <tuple>

#include "core/state/kv/key_rows.h"
#include "core/state/store.h"

namespace patronus {
namespace {

// While a restore is prepared, the keys that it doesn't replace are in a second index.
constexpr size_t kCarriedKeyBytes = 32;

}  // namespace

size_t Store::memory_to_restore(size_t staged_bytes, size_t cost, size_t keys) const {
  return staged_bytes + growth(keys * kUnusedKeyBytes, cost) + kv().count() * kCarriedKeyBytes;
}

StateMemory Store::memory() const {
  StateMemory memory;
  memory.data = kv().memory_bytes() + accounts().quota_bytes() + accounts().session_bytes() +
                of<AuditLog>().bytes() + responses().bytes();
  each_bundled(components_, [&](const auto& component) { memory.data += component.quota_bytes(); });
  memory.history = change_log().bytes();
  memory.restore = next_.keys ? memory_to_restore(staging().bytes(), staging().cost(), 0) : staging().bytes();
  memory.staged_writes = staged_requests().bytes();
  for (const LongWrite& write : long_writes_) memory.staged_writes += write.job.own->memory_bytes();
  memory.deletions = change_log().kept().bytes();
  const auto add = [&](const RowBacklog& own) {
    memory.checkpoint.changed += own.changed;
    memory.checkpoint.copying += own.copying;
  };
  each_component(*this, [&](const auto& component) {
    std::apply([&](const auto&... table) { (add(table.changes().backlog()), ...); },
               component.tables(component));
  });
  return memory;
}

}  // namespace patronus
