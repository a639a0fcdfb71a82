// A node's limits for all of its clients together.
#pragma once

#include <cstddef>
#include <cstdint>

#include "io/base/limits.h"
#include "io/protocols/grpc/limits.h"

namespace patronus {

struct ProtocolLimits {
  size_t connections = 0;
  size_t input_bytes = 0;   // requests that are incomplete or in flight
  size_t output_bytes = 0;  // responses that clients have not read yet
};

struct ClientLimits {
  ProtocolLimits http{limits::kHttpConnectionsDefault, limits::kHttpInputBytesMax,
                      limits::kHttpUnwrittenBytesMax};
  ProtocolLimits redis{limits::kRedisConnectionsDefault, limits::kRedisInputBytesMax,
                       limits::kRedisUnwrittenBytesMax};
  ProtocolLimits grpc{limits::kGrpcConnectionsDefault, limits::kGrpcHeldInputMax, limits::kGrpcHeldOutputMax};
  size_t connections = SIZE_MAX;  // across all protocols; derived from the open file limit
  size_t http_streams = limits::kHttpStreamsDefault;
  size_t grpc_streams = limits::kGrpcStreamsDefault;
  size_t write_bytes = limits::kPendingWriteBytesMax;  // writes in flight
};

}  // namespace patronus
