// Divides the process's file descriptors. Enough are reserved for the node's own files and links, however
// many clients connect.
#pragma once

#include <cstddef>

namespace patronus::uv {

struct DescriptorBudget {
  size_t client_sockets = 0;  // all of them: with requests, in a TLS handshake, or closing
  size_t connections = 0;     // HTTP connections at a time
  size_t redis = 0;           // connections of Redis clients at a time
  size_t etcd = 0;            // and of gRPC clients
  size_t handshakes = 0;      // TLS handshakes at a time, including nodes
};

// The budget for a process that may open `limit` files.
[[nodiscard]] DescriptorBudget descriptor_budget(size_t limit, bool serves_redis = false,
                                                 bool serves_etcd = false);

// Raises the soft limit of open files to what a node can use, at most to the hard limit. Returns the new
// limit.
size_t raise_descriptor_limit();
// The current limit. It can be changed from outside (prlimit).
[[nodiscard]] size_t descriptor_limit();

}  // namespace patronus::uv
