// Maps gRPC methods to the HTTP operations that serve them.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "io/node/operations/operations.h"
#include "io/protocols/grpc/status.h"

namespace patronus::etcd {

struct Method {
  enum class Kind : uint8_t {
    kSingle,    // one request, one response
    kFollowed,  // one request, a stream of responses
    kRepeated,  // a stream of requests, each handled separately
    kDialogue,  // bidirectional: one operation receives all messages
  };
  std::string_view name;
  std::string_view path;  // of the operation
  Kind kind = Kind::kSingle;

  // For a health check, the operation's HTTP status determines the gRPC response.
  [[nodiscard]] bool is_health_check() const { return path.starts_with("/health"); }
  [[nodiscard]] bool watches_health() const { return is_health_check() && kind != Kind::kSingle; }
};

[[nodiscard]] std::span<const Method> methods();
// Null if there is none.
[[nodiscard]] const Method* find_method(std::string_view name);
// The method's operation.
[[nodiscard]] const api::Target& target_of(const Method& method);
// The UNIMPLEMENTED status for this method, with advice on what to use instead.
[[nodiscard]] grpc::Status unimplemented(std::string_view name);

}  // namespace patronus::etcd
