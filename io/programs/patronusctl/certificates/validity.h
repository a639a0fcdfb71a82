// The validity period of new certificates.
#pragma once

#include <cstdint>

#include "io/programs/patronusctl/certificates/authority.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {

inline constexpr int64_t kDay = int64_t{24} * 60 * 60;  // in seconds

// Throws Stop if the options are invalid.
tls::Validity validity_of(const Lifetime& lifetime, int64_t now);

}  // namespace patronus::ctl
