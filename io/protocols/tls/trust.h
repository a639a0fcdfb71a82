// Compares and combines CA certificates and revocation lists in PEM form. A text that can't be parsed counts
// as empty.
#pragma once

#include <string>
#include <string_view>

namespace patronus::tls {

// The certificates of `present`, and then those of `added` that it lacks.
[[nodiscard]] std::string with_authorities(std::string_view present, std::string_view added = {});
[[nodiscard]] std::string without_authorities(std::string_view present, std::string_view removed);
[[nodiscard]] inline bool shares_authority(std::string_view authorities, std::string_view other) {
  return without_authorities(authorities, other) != with_authorities(authorities);
}

// Returns one revocation list for each CA in `authorities`: from `present` if that has one, or else from
// `added`.
[[nodiscard]] std::string lists_of(std::string_view authorities, std::string_view present,
                                   std::string_view added = {});

// is_signed_by() is true if one of the CAs has signed the chain's first certificate. depends_on() is true if
// one of them has signed any certificate in the chain.
[[nodiscard]] bool is_signed_by(std::string_view chain, std::string_view authorities);
[[nodiscard]] bool depends_on(std::string_view chain, std::string_view authorities);

}  // namespace patronus::tls
