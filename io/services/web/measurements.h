// The samples of /ws/metrics: one of the cluster, and those of the bundled application, every second. All
// readers share the latest ones. A client that reads slowly gets fewer samples, and never old ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "io/contract/cluster/status.h"
#include "io/node/ports.h"
#include "io/node/streams/socket.h"
#include "io/node/streams/streams.h"
#include "io/services/bundling/service.h"

namespace patronus {

// It must outlive its readers.
class Measurements {
 public:
  // Call it at deadline(): takes samples, and wakes the readers. `now.wall` is the cluster's time.
  void take(Now now, const Status& status, api::BundledService& bundled, Streams& streams);
  [[nodiscard]] Instant deadline() const { return readers_.empty() ? Instant::never() : next_; }

 private:
  friend class MeasurementReader;

  std::vector<std::string> latest_;  // messages
  uint64_t number_ = 0;              // of the latest samples
  std::set<ConnId> readers_;
  Instant next_;
};

class MeasurementReader final : public MessageSource {
 public:
  MeasurementReader(ConnId conn, Measurements& shared) : conn_(conn), shared_(shared) {
    shared_.readers_.insert(conn_);
  }
  ~MeasurementReader() override { shared_.readers_.erase(conn_); }

  State send(websocket::Connection& to, size_t room) override;

 private:
  ConnId conn_;
  Measurements& shared_;
  uint64_t number_ = 0;  // of the samples that were begun last
  size_t next_ = 0;      // the position of the next message; 0: none was begun
};

}  // namespace patronus
