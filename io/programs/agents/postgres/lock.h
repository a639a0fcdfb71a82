// The lock in the cluster that lets one exporter of a schema work at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "io/client/leases.h"
#include "io/programs/agents/postgres/source.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl::postgres {

// A thread renews the lease, so the lock lasts through a long copy. The lock only saves work: the fencing
// token in the database decides who may write.
class ExportLock {
 public:
  ExportLock(const Connection& connection, std::chrono::seconds ttl);

  // The fencing token, or nullopt if another exporter still has the lock after `wait`. Throws Failure.
  [[nodiscard]] std::optional<uint64_t> acquire(Cluster& cluster, const std::string& name, Duration wait);
  // Writes the marker of a round. Throws Failure if the lock was lost.
  [[nodiscard]] Marker write_marker(Cluster& cluster);
  // Stores the export's progress in the cluster (io/contract/cluster/export_record.h). `location` names the
  // schema and database.
  void write_report(Cluster& cluster, const std::string& location, uint64_t revision, Duration interval);
  // If the cluster doesn't answer, the lease stays in use, and the next call tries again.
  void release();
  // Releases the lock and ends the process at once. Any thread may call it.
  [[noreturn]] void release_and_exit(int code);

 private:
  std::string lease();
  [[nodiscard]] bool end_lease(const std::string& lease) const;

  Connection connection_;  // with a timeout that leaves time for another attempt within the ttl
  std::chrono::seconds ttl_;
  std::string name_;
  uint64_t token_ = 0;
  std::mutex mutex_;
  std::string lease_;  // guarded by mutex_; empty if there is none
  client::Renewer renewer_;
};

}  // namespace patronus::ctl::postgres
