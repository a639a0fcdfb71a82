// Reissues the certificate of a node whose names have changed. The node keeps its private key, so a revoked
// key stays revoked. The functions return a chain in PEM form, or throw Stop.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/machine/own_node.h"

namespace patronus::ctl {

// Requests the certificate from the node at `address`, which must have a leader. Returns "" if the cluster
// doesn't sign certificates.
[[nodiscard]] std::string certificate_from_cluster(OwnNode& node, const std::string& address,
                                                   const std::vector<std::string>& names);
// Signs with the CA from the recovery kit in the file `kit`, or from the CA directory if `kit` is empty.
[[nodiscard]] std::string certificate_from_authority(OwnNode& node, const std::string& directory,
                                                     const std::string& kit,
                                                     const std::vector<std::string>& names);

}  // namespace patronus::ctl
