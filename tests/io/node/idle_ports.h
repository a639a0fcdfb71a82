// Ports that do nothing. A test overrides those that it needs.
#pragma once

#include <string>

#include "io/node/ports.h"

namespace patronus::test {

class IdlePorts : public Ports {
 public:
  Now now() override { return {}; }
  void dial(ConnId, const std::string&, size_t) override {}
  size_t write(ConnId, std::string&& bytes) override { return bytes.size(); }
  size_t backlog(ConnId) const override { return 0; }
  void close(ConnId) override {}
  void pause_reading(ConnId, bool) override {}
  void stop_listening(ListenPort) override {}
  void write_log(wal::Write&&) override {}
  void compact_log(uint64_t) override {}
  void read_log(const wal::Extent&) override {}
  void checkpoint(Checkpoint&&) override {}
  void project(Project&&) override {}
  void make_transfer_copy() override {}
  void read_part(SendPart&&) override {}
  void keep_part(SnapshotPart&&) override {}
  void install_snapshot(const Snapshot&) override {}
  void make_snapshot(uint64_t) override {}
  bool query_snapshots(SnapshotQuery&&) override { return false; }
  void quarantine(const Quarantine&) override {}
  void force_new_cluster(const ClusterId&) override {}
  bool hash_password(auth::PasswordJob&&) override { return false; }
  void wake_at(Instant) override {}
  void log(const Notice&) override {}
  void drained() override {}
  void stop(const std::string&) override {}
};

}  // namespace patronus::test
