// How a gRPC call ends (https://grpc.io/docs/guides/status-codes).
#pragma once

#include <cstdint>
#include <string>

namespace patronus::grpc {

enum class Code : uint8_t {
  kOk = 0,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

struct Status {
  Code code = Code::kOk;
  std::string text = {};
};

}  // namespace patronus::grpc
