// The record in the checkpoint store that says which checkpoint it holds, and where its rows are.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/types.h"
#include "core/state/checkpoint.h"
#include "io/storage/checkpoint/checkpoint_folds.h"

namespace patronus {

// Describes the latest checkpoint.
struct CheckpointInfo {
  Incarnation incarnation;
  CheckpointEnd end;
  uint64_t rows = 0;       // in the table; those in runs are not counted
  bool installed = false;  // received from another node, and the log doesn't match it yet

  friend bool operator==(const CheckpointInfo&, const CheckpointInfo&) = default;
};

struct CheckpointDescription {
  CheckpointInfo info;
  std::optional<RunSet> set;  // nullopt: the rows are in the table
};

[[nodiscard]] std::string encode_description(const CheckpointDescription& description);
[[nodiscard]] std::optional<CheckpointDescription> decode_description(std::string_view bytes);
// True if the bytes are intact, and of a format that this program doesn't know.
[[nodiscard]] bool is_foreign_description(std::string_view bytes);

}  // namespace patronus
