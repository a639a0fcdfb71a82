// Makes the cluster secret, and reads it for commands that work when no user can log in.
#pragma once

#include <string>
#include <vector>

namespace patronus::ctl {

// From the file. If `file` is empty: from PATRONUS_CLUSTER_SECRET, or from the node on this machine. Throws
// Stop if there is no valid secret.
[[nodiscard]] std::string read_cluster_secret(const std::string& file);
// The same, with all secrets of a file that has several lines.
[[nodiscard]] std::vector<std::string> read_cluster_secrets(const std::string& file);
// Whether this user has one without naming a file.
[[nodiscard]] bool has_cluster_secret();

// A random one, as a line of its file without the end. Throws Stop.
[[nodiscard]] std::string new_cluster_secret();

}  // namespace patronus::ctl
