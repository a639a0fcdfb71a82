// Measures how long a disk takes to make a small append durable, in the way of the log: no write of a node
// can be faster.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"

namespace patronus {

struct AppendTrial {
  std::string directory;
  size_t count = 2'000;
  size_t bytes = 400;  // of each append
  bool zeroed = true;  // as in the log: blocks were written before, so a sync has none to allocate
  Duration limit = Duration::max();  // makes no more appends after this time
};

// The duration of each append, in order; at least one.  The file disappears with the
// process, however that ends.
Result<std::vector<Duration>> time_appends(const AppendTrial& trial);

}  // namespace patronus
