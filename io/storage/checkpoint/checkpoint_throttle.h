// Spreads a checkpoint over some seconds while clients write, as PostgreSQL does with
// checkpoint_completion_target. At full speed it would take half of the event loop's time and a processor of
// its own, and writes would take three times as long meanwhile.
#pragma once

#include <cstddef>
#include <optional>

#include "core/base/time.h"
#include "core/node/effect.h"

namespace patronus {

class CheckpointThrottle {
 public:
  // Call it for each write to the log.
  void log_written(size_t bytes, Instant now);
  // How long to wait before this piece is written; call it once for each piece. Zero if nobody writes, if the
  // checkpoint is urgent, or if it has taken too long or the log has grown too much since it
  // began (limits.h).
  [[nodiscard]] Duration delay_of(const Checkpoint& piece, Instant now);

 private:
  struct UnderWay {
    Instant began;
    size_t log_bytes = 0;  // since it began
  };

  Duration delay(const UnderWay& checkpoint, Instant now) const;

  std::optional<Instant> last_write_;
  std::optional<UnderWay> under_way_;
};

}  // namespace patronus
