#include "io/uv/process_limits.h"

#include <sys/resource.h>

#include <algorithm>

#include "io/limits.h"

namespace patronus::uv {
namespace {

constexpr size_t kWanted = limits::kClientSocketsMax + limits::kDescriptorsReserved;

size_t count_of(rlim_t limit) { return limit == RLIM_INFINITY ? SIZE_MAX : static_cast<size_t>(limit); }

}  // namespace

DescriptorBudget descriptor_budget(size_t limit, bool serves_redis, bool serves_etcd) {
  const size_t reserved = std::min(limits::kDescriptorsReserved, limit / 2);
  DescriptorBudget budget;
  const size_t most = limits::kClientSocketsMax - (serves_redis ? 0 : limits::kRedisConnectionsMax) -
                      (serves_etcd ? 0 : limits::kGrpcConnectionsMax);
  budget.client_sockets = std::clamp<size_t>(limit - reserved, 10, most);
  const size_t share = budget.client_sockets / (serves_redis && serves_etcd ? 7 : 6);
  budget.redis = serves_redis ? share : 0;
  budget.etcd = serves_etcd ? share : 0;
  const size_t others = budget.client_sockets - budget.redis - budget.etcd;
  budget.connections = others * 8 / 10;
  budget.handshakes = others / 10;
  return budget;
}

size_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return descriptor_limit();
  if (count_of(limit.rlim_cur) < kWanted) {
    limit.rlim_cur = std::min<rlim_t>(kWanted, limit.rlim_max);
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
