// The certificate of a node whose names have changed. It keeps its key, so a key that is revoked stays
// useless.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/machine/own_node.h"

namespace patronus::ctl {

// From the node at this address, which must have a leader. Empty if the cluster signs no certificates. These
// functions return a chain in PEM form, or throw Stop.
[[nodiscard]] std::string certificate_from_cluster(OwnNode& node, const std::string& address,
                                                   const std::vector<std::string>& names);
// From the recovery kit in the file `kit` if that is named, and otherwise from the CA's directory.
[[nodiscard]] std::string certificate_from_authority(OwnNode& node, const std::string& directory,
                                                     const std::string& kit,
                                                     const std::vector<std::string>& names);

}  // namespace patronus::ctl
