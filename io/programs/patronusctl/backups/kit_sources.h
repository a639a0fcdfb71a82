// Finds the content of a recovery kit on this machine. All functions throw Stop, and warn of what they miss.
#pragma once

#include <string>
#include <vector>

#include "io/contract/backups/kit.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/services/recovery/kit.h"

namespace patronus::ctl {

// The sources that the command line names: the CA directory, a file with cluster secrets, and the kit that
// will be overwritten. Each may be empty.
struct KitSources {
  std::string authority;
  std::string secret_file;
  recovery::Kit earlier;
};

// Builds a kit with what the cluster lists in `needs`, and tests the access to each target. Appends to
// `notes` where each part came from.
[[nodiscard]] recovery::Kit gather_kit(Cluster& cluster, const contract::KitStatus& needs,
                                       const KitSources& sources, Rows& notes);

// The files that a kit takes from the directory of a certificate authority, or from a node's.
[[nodiscard]] std::vector<recovery::KitFile> authority_files_in(const std::string& directory);
// The SHA-256 of the root certificate; empty if there is none.
[[nodiscard]] std::string root_of(const std::vector<recovery::KitFile>& authority);
// Writes the files of the kit's authority, and `secrets` as its cluster secret. It overwrites nothing.
void unpack_authority(const std::string& directory, const std::vector<recovery::KitFile>& authority,
                      const std::vector<std::string>& secrets);
// Formats the secrets as in a cluster-secret file: one per line, without a final newline.
[[nodiscard]] std::string secret_lines(const std::vector<std::string>& secrets);

}  // namespace patronus::ctl
