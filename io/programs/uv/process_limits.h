// Divides the process's file descriptors. Enough are reserved for the node's own files and links, however
// many clients connect.
#pragma once

#include <cstddef>

namespace patronus::uv {

struct DescriptorBudget {
  size_t client_sockets = 0;  // all of them: with requests, in a TLS handshake, or closing
  size_t connections = 0;     // of all protocols, which share them
  size_t handshakes = 0;      // TLS handshakes at a time, including nodes
};

// The files that a node needs for so many connections of clients.
[[nodiscard]] size_t descriptors_for(size_t connections);
// The budget for a process that may open `limit` files, and wants so many connections.
[[nodiscard]] DescriptorBudget descriptor_budget(size_t limit, size_t connections);

// Raises the soft limit of open files, at most to the hard limit. Returns the new limit.
size_t raise_descriptor_limit(size_t wanted);
// The current limit. It can be changed from outside (prlimit).
[[nodiscard]] size_t descriptor_limit();

}  // namespace patronus::uv
