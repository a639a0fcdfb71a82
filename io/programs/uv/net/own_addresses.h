// This machine's name and the addresses of its interfaces.
#pragma once

#include <string>
#include <vector>

namespace patronus::uv {

// Empty if unknown.
[[nodiscard]] std::string host_name();
// Addresses that other machines can reach: no loopback and no link-local ones.
[[nodiscard]] std::vector<std::string> own_addresses();

}  // namespace patronus::uv
