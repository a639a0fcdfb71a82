#include "io/storage/checkpoint/checkpoint_throttle.h"

#include <algorithm>

#include "io/storage/limits.h"

namespace patronus {

void CheckpointThrottle::log_written(size_t bytes, Instant now) {
  last_write_ = now;
  if (under_way_) under_way_->log_bytes += bytes;
}

Duration CheckpointThrottle::delay_of(const Checkpoint& piece, Instant now) {
  // Most checkpoints have only one piece, and there is nothing to spread.
  const Duration result = under_way_ && !piece.is_urgent ? delay(*under_way_, now) : Duration{};
  if (!under_way_) under_way_ = UnderWay{now};
  if (piece.end) under_way_.reset();
  return result;
}

Duration CheckpointThrottle::delay(const UnderWay& checkpoint, Instant now) const {
  const Duration elapsed = now - checkpoint.began;
  const bool is_late =
      elapsed >= limits::kCheckpointSpreadTime || checkpoint.log_bytes >= limits::kCheckpointSpreadLogBytes;
  const bool is_idle = !last_write_ || now - *last_write_ > limits::kCheckpointIdleTime;
  if (is_late || is_idle) return {};
  if (checkpoint.log_bytes <= limits::kCheckpointDelayLogBytes) return limits::kCheckpointDelayMax;
  // On a faster machine the log grows faster, and the checkpoint must keep up with it.
  const auto portions = static_cast<Duration::rep>(checkpoint.log_bytes / limits::kCheckpointDelayLogBytes);
  return std::min(limits::kCheckpointDelayMax, elapsed / portions);
}

}  // namespace patronus
