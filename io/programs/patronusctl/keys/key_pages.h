// Reads all keys of a namespace, and says how far long work on keys is.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

class KeyProgress {
 public:
  void tell(size_t count, const char* what) {
    const auto now = std::chrono::steady_clock::now();
    if (now - last_ < std::chrono::seconds(2)) return;
    last_ = now;
    print_error(std::to_string(count) + " keys " + what);
  }

 private:
  std::chrono::steady_clock::time_point last_ = std::chrono::steady_clock::now();
};

// Calls `take` with each key. With `revision`, all pages are of one revision, which is stored there.
void read_keys(Cluster& cluster, const std::string& ns, std::string* revision,
               const std::function<void(const contract::KeyItem&)>& take);

}  // namespace patronus::ctl
