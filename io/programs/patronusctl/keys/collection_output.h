// What `state get` prints for a hash, set, list, sorted set or stream.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// `first` is the response to `path`, which has a query; the other pages are read here. Returns the exit code.
[[nodiscard]] int print_collection(Cluster& cluster, const std::string& path, const HttpReply& first);

}  // namespace patronus::ctl
