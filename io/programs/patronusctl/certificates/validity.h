// The validity period of new certificates.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/programs/patronusctl/certificates/authority.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {

inline constexpr int64_t kDay = int64_t{24} * 60 * 60;  // in seconds

// Nullopt if the options are invalid; `error` then has the reason.
[[nodiscard]] std::optional<tls::Validity> validity_of(const Lifetime& lifetime, int64_t now,
                                                       std::string& error);

}  // namespace patronus::ctl
