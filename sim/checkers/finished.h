// For clients, a long write takes effect at its first entry. The checkers see it in the same way, by
// finishing it at once in a copy of the state. Responses, reads and watches then show whether the steps did
// the same.
#pragma once

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/state/store.h"

namespace patronus::sim {

struct Finished {
  explicit Finished(Store store) : state(std::move(store)), writes(state.finish_long_writes()) {}

  Store state;
  std::vector<FinishedWrite> writes;
};

// The operation with the bytes that `store` has staged for it.
inline WriteOp unstaged(WriteOp op, const Store& store) {
  auto* commands = std::get_if<RedisOp>(&op);
  if (commands == nullptr || commands->staged == 0) return op;
  if (std::optional<redis::Unit> unit = store.staged_requests().unit_of(*commands))
    commands->units = {std::move(*unit)};
  commands->staged = commands->staged_reply_bytes = 0;
  return op;
}

// The same for an entry that `store` is about to apply.
inline Entry with_staged_bytes(Entry entry, const Store& store) {
  const bool may_be_staged = entry.kind == EntryKind::kCommand && store.staged_requests().count() > 0;
  std::optional<Command> command = may_be_staged ? decode_command(entry.payload.view()) : std::nullopt;
  if (!command) return entry;
  command->op = unstaged(std::move(command->op), store);
  entry.payload = Blob(encode_command(*command));
  return entry;
}

}  // namespace patronus::sim
