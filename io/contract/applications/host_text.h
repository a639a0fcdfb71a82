// Normalizes the hosts and upstreams (backend servers) of applications, as people type them. Each function
// rewrites its argument and returns nullopt, or leaves an invalid argument unchanged and returns an error
// message.
#pragma once

#include <optional>
#include <string>

namespace patronus::api {

// "https://Wiki.example.org:443/" becomes "wiki.example.org".
[[nodiscard]] std::optional<std::string> normalize_host(std::string& host);
// "http://Wiki1.internal/" becomes "wiki1.internal:80", and "localhost:3000" becomes "127.0.0.1:3000".
[[nodiscard]] std::optional<std::string> normalize_upstream(std::string& upstream);

}  // namespace patronus::api
