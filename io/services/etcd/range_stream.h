// A RangeResponse that is too large for one turn of the event loop. It is written piece by piece from one
// revision, which the namespace's history keeps for it. If a reader is slower than the history is long, or
// the node drains, the response ends early: JSON is then not valid, and gRPC gives an error.
//
// A message of gRPC begins with its size, so a first pass over the keys only measures them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "io/node/streams/stream.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/range.h"

namespace patronus::etcd {

class RangeStream final : public Stream {
 public:
  // The request wants the keys in their order.
  RangeStream(Client client, RangeRequest request);

  Next turn(const Turn& turn, std::string& out) override;
  [[nodiscard]] grpc::Status ending() const override { return ending_; }

 private:
  struct Pass {
    std::string next;  // the first key that wasn't looked at
    uint64_t count = 0;
    uint64_t listed = 0;
    size_t bytes = 0;  // that were measured
  };

  // Returns true at the end of the keys.
  bool go_on(const KeysAt& keys, size_t room, std::string& out);
  void write(const KeyView& one, std::string& out) const;
  [[nodiscard]] size_t measure(const KeyView& one) const;
  [[nodiscard]] std::string tail() const;

  Client client_;
  RangeRequest request_;
  std::string head_;  // until it is sent
  Index revision_;
  // Keys that had expired when a read of the present began aren't listed, nor those of leases that had ended.
  int64_t lease_ms_;
  std::set<LeaseId> ended_;
  Pass pass_;
  bool measures_;
  grpc::Status ending_;
};

}  // namespace patronus::etcd
