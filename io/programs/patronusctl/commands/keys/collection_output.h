// What `state get` prints for a hash, set, list, sorted set or stream.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// `first` is the response to `question`; the other pages are read here. Returns the exit code.
[[nodiscard]] int print_collection(Cluster& cluster, const Question& question, const HttpReply& first);

}  // namespace patronus::ctl
