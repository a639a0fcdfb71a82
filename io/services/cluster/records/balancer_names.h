// Validates the names and addresses of load balancers ("front" in identifiers). Each normalize function
// converts its argument to the stored form in place, or returns why it is invalid.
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
// Like normalize_machine_address(), but allows a prefix length and refuses loopback addresses.
[[nodiscard]] std::optional<std::string> normalize_virtual_address(std::string& address);

// Normalizes a field of a request unless it is empty, and adds an error for the field if that fails.
void check_front_field(json::Fields& in, const char* field, std::string& text,
                       std::optional<std::string> (*normalize)(std::string&));
// Normalizes the field "names", whose hosts may begin with "*.", and removes duplicates.
void check_front_names(json::Fields& in, std::vector<std::string>& names);

// The items of `names` that a certificate for the names `present` doesn't cover.
[[nodiscard]] std::vector<std::string> names_not_covered(const std::vector<std::string>& names,
                                                         const std::vector<std::string>& present);

// The beginning of an agent's text, as one line of printable ASCII that JSON needn't escape.
[[nodiscard]] std::string agent_text(std::string_view text, size_t bytes_max);

}  // namespace patronus::api
