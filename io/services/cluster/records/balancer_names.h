// Names and addresses of load balancers, as people type them. Each normalize function gives the text its
// stored form, or returns why it is invalid.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/json/fields.h"

namespace patronus::api {

// A host name or an address. "https://Dashboard.example.org/" becomes "dashboard.example.org".
[[nodiscard]] std::optional<std::string> normalize_front_host(std::string& host);
// The address of one machine.
[[nodiscard]] std::optional<std::string> normalize_machine_address(std::string& address);
// The same, optionally with a prefix length, and not on the loopback interface.
[[nodiscard]] std::optional<std::string> normalize_virtual_address(std::string& address);

// Normalizes a field of a request unless it is empty, and adds an error for the field if that fails.
void check_front_field(json::Fields& in, const char* field, std::string& text,
                       std::optional<std::string> (*normalize)(std::string&));
// The same for the field "names": hosts that may begin with "*.". Removes repeated ones.
void check_front_names(json::Fields& in, std::vector<std::string>& names);

// Those of `wanted` for which clients refuse a certificate with the names `present`.
[[nodiscard]] std::vector<std::string> names_not_covered(const std::vector<std::string>& names,
                                                         const std::vector<std::string>& present);

// The beginning of an agent's text, as one line of printable ASCII that JSON needn't escape.
[[nodiscard]] std::string agent_text(std::string_view text, size_t bytes_max);

}  // namespace patronus::api
