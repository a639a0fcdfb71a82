// Reads all keys of a namespace, and reports the progress of long operations on keys.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

class KeyProgress {
 public:
  void print_if_due(size_t count, const char* what) {
    if (timer_.is_due()) print_error(std::to_string(count) + " keys " + what);
  }

 private:
  ProgressTimer timer_;
};

// Calls `take` with each key. If `revision` isn't null, all pages are read at one revision, which is stored
// in it.
void read_keys(Cluster& cluster, const std::string& ns, std::string* revision,
               const std::function<void(const contract::KeyItem&)>& take, bool shows_progress = true);

}  // namespace patronus::ctl
