#include "io/programs/uv/process_limits.h"

#include <sys/resource.h>

#include <algorithm>

#include "io/base/limits.h"
#include "io/programs/uv/limits.h"

namespace patronus::uv {
namespace {

size_t count_of(rlim_t limit) { return limit == RLIM_INFINITY ? SIZE_MAX : static_cast<size_t>(limit); }

}  // namespace

// As many as shake hands may be newcomers, or about to close.
size_t descriptors_for(size_t connections) {
  return connections + 2 * limits::kTlsHandshakesMax + limits::kDescriptorsReserved;
}

DescriptorBudget descriptor_budget(size_t limit, size_t connections) {
  const size_t reserved = std::min(limits::kDescriptorsReserved, limit / 2);
  DescriptorBudget budget;
  budget.client_sockets = std::max<size_t>(std::min(limit, descriptors_for(connections)) - reserved, 10);
  budget.handshakes = std::min(budget.client_sockets / 10, limits::kTlsHandshakesMax);
  budget.connections = budget.client_sockets - 2 * budget.handshakes;
  return budget;
}

size_t raise_descriptor_limit(size_t wanted) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return descriptor_limit();
  if (count_of(limit.rlim_cur) < wanted) {
    limit.rlim_cur = std::min<rlim_t>(wanted, limit.rlim_max);
    (void)::setrlimit(RLIMIT_NOFILE, &limit);
  }
  return descriptor_limit();
}

size_t descriptor_limit() {
  rlimit limit{};
  // The minimum that POSIX guarantees, if the limit can't be read.
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? count_of(limit.rlim_cur) : 20;
}

}  // namespace patronus::uv
