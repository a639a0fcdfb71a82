// What a node refuses by itself while its cluster has protocol version 1, as the programs of that version do.
#pragma once

#include "core/state/operations.h"
#include "core/state/state_view.h"

namespace patronus::version_one {

// True if the write has a key that isn't printable UTF-8: those programs would list it as text. Keys and
// values that are too long for them are refused by the core.
[[nodiscard]] bool has_binary_key(const StateView& store, const WriteOp& op);
// True if an edit may store no value. From version 2 on, apply() keeps edits from the quota's last part.
[[nodiscard]] bool lacks_room_for_edits(const StateView& store);

}  // namespace patronus::version_one
