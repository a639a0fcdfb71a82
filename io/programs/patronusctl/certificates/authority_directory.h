// The files in an authority's directory, and functions that several verbs use on them. They throw Stop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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
// Where setup creates the authority.
[[nodiscard]] std::string default_authority();
// Unix seconds.
[[nodiscard]] int64_t now();

// Prints which files a verb has written: paths with descriptions.
void report(const Rows& files, Printer printer);

// Reads the authority with its key.
[[nodiscard]] tls::Authority open_authority(const std::string& directory);
// Reads the authority for nodes that join with a token. Empty if there is none, as in directories of earlier
// versions.
[[nodiscard]] std::optional<tls::Authority> open_node_authority(const std::string& directory);

// The first one in `pem`, which is the content of the file at `path`.
[[nodiscard]] tls::Certificate certificate_in(const std::string& pem, const std::string& path);
// Refuse the values of options that no certificate can have.
void check_names(const std::string& option, const std::vector<std::string>& names);
[[noreturn]] void refuse_node_id(const std::string& id);

}  // namespace patronus::ctl
