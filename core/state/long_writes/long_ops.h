// Operations for writes that are too large for one entry (README.md).
#pragma once

#include <cstdint>
#include <string>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"

namespace patronus {

// Stages the next piece of a large request. The result is kNotFound if the previous pieces are missing.
struct StagePieceOp {
  static constexpr uint8_t kTag = 17;
  std::string application;  // as in the RedisOp that follows
  uint64_t request = 0;     // a random id
  uint32_t total_bytes = 0;
  uint32_t offset = 0;
  Blob bytes = {};

  void serialize(auto& ar) {
    ar(application, limits::kNamespaceBytesMax);
    ar(request);
    ar(total_bytes);
    ar(offset);
    ar(bytes, limits::kRequestPieceBytes);
    ar.check(request != 0 && total_bytes <= limits::kStagedRequestBytesMax && !bytes.empty() &&
             offset + bytes.size() <= total_bytes);
    ar.needs(protocol::kLongWrites);
  }
  friend bool operator==(const StagePieceOp&, const StagePieceOp&) = default;
};

// Runs the next step of a long write. The leader proposes these until the write is done.
struct LongStepOp {
  static constexpr uint8_t kTag = 18;
  Index revision;  // of its first entry

  void serialize(auto& ar) {
    ar(revision);
    ar.needs(protocol::kLongWrites);
  }
  friend bool operator==(const LongStepOp&, const LongStepOp&) = default;
};

}  // namespace patronus
