// The hosts and upstreams of applications, as people type them. Each function gives the text its stored form.
// If it is invalid, the function returns why and leaves it as it is.
#pragma once

#include <optional>
#include <string>

namespace patronus::api {

// "https://Wiki.example.org:443/" becomes "wiki.example.org".
[[nodiscard]] std::optional<std::string> normalize_host(std::string& host);
// "http://Wiki1.internal/" becomes "wiki1.internal:80", and "localhost:3000" becomes "127.0.0.1:3000".
[[nodiscard]] std::optional<std::string> normalize_upstream(std::string& upstream);

}  // namespace patronus::api
