// The files in an authority's directory, and functions that several verbs use on them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {

inline constexpr const char* kKeyFile = "ca.key";
inline constexpr const char* kCertificateFile = "ca.crt";
inline constexpr const char* kListFile = "ca.crl";
inline constexpr const char* kListUrlFile = "crl-url";
inline constexpr const char* kSecretFile = "cluster-secret";
// Key and certificate of the authority below the root that signs certificates for nodes that join with a
// token.
inline constexpr const char* kNodeAuthorityFile = "node-ca.pem";

[[nodiscard]] std::string below(const std::string& directory, const std::string& name);
// Unix seconds.
[[nodiscard]] int64_t now();

// Prints the error and returns the code.
[[nodiscard]] int fail(const std::string& why, int code = kError);
// Prints which files a verb has written: paths with descriptions.
void report(const std::vector<std::pair<std::string, std::string>>& files, Format format);

// Reads the authority with its key. The error is one line.
[[nodiscard]] std::variant<tls::Authority, std::string> open_authority(const std::string& directory);
// Reads the authority for nodes that join with a token. Empty if there is none, as in directories of earlier
// versions.
[[nodiscard]] std::variant<std::optional<tls::Authority>, std::string> open_node_authority(
    const std::string& directory);

}  // namespace patronus::ctl
