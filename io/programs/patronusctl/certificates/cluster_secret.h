// Reads the cluster secret, for commands that work when no user can log in.
#pragma once

#include <optional>
#include <string>

namespace patronus::ctl {

// From the file. If `file` is empty: from PATRONUS_CLUSTER_SECRET, or from the node on this machine. Prints
// an error and returns nullopt if there is no valid secret.
[[nodiscard]] std::optional<std::string> read_cluster_secret(const std::string& file);
// Whether this user has one without naming a file.
[[nodiscard]] bool has_cluster_secret();

}  // namespace patronus::ctl
