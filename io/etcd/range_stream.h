// A RangeResponse that is too large for one turn of the event loop. It is written piece by piece from one
// revision, which the namespace's history keeps for it. If a reader is slower than the history is long, or
// the node drains, the response ends early and is no valid JSON.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "io/etcd/range.h"
#include "io/gateway/permit.h"
#include "io/streams/stream.h"

namespace patronus::etcd {

class RangeStream final : public Stream {
 public:
  // Continues a response that has its header. The request wants the keys in their order.
  RangeStream(const Store& store, RangeRequest request, Permit permit);

  Next turn(const Turn& turn, std::string& out) override;

 private:
  const Store& store_;
  RangeRequest request_;  // its key is the first that wasn't looked at
  Permit permit_;
  Index revision_;
  // Keys that had expired when a read of the present began aren't listed, nor those of leases that had ended.
  int64_t lease_ms_;
  std::set<LeaseId> ended_;
  uint64_t count_ = 0;
  uint64_t listed_ = 0;
};

}  // namespace patronus::etcd
