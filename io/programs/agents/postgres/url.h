// Checks what the user has typed as the database's address.
#pragma once

#include <optional>
#include <string>

namespace patronus::ctl::postgres {

// What is wrong with a URL, or with libpq's "host=… dbname=…". The message has no part of a password. A URL
// is also refused if libpq would take a part of its password for a host, port or database, since libpq's
// messages name those. Throws Failure without libpq.
[[nodiscard]] std::optional<std::string> url_fault(const std::string& url);

}  // namespace patronus::ctl::postgres
