// A namespace of the cluster, over the HTTP API.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/keys/etcd_imports.h"
#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/migration/etcd/side.h"

namespace patronus::ctl::etcd_move {

class ClusterSide final : public Side {
 public:
  ClusterSide(Cluster& cluster, std::string ns) : cluster_(cluster), ns_(std::move(ns)) {}

  // Whether prepare() has raised the revisions. It is false after an import that has changed nothing.
  [[nodiscard]] bool has_raised_revisions() const { return has_raised_revisions_; }
  // The revision that clients of the cluster's etcd API saw when the last read began.
  [[nodiscard]] uint64_t etcd_revision() const { return etcd_revision_; }

  [[nodiscard]] std::string name() const override { return "the cluster"; }
  void for_each_key(const std::string& prefix, Read read, const Visit& visit) override;
  [[nodiscard]] uint64_t snapshot_revision() const override;
  [[nodiscard]] std::optional<std::vector<uint64_t>> leases() override;
  [[nodiscard]] std::optional<int64_t> lease_seconds(uint64_t lease) override;

  [[nodiscard]] std::optional<std::string> check_key(const MovedKey& key) const override;
  void prepare(uint64_t source_revision) override;
  void add_leases(std::span<const MovedLease> leases) override;
  [[nodiscard]] bool has_displaced(uint64_t lease) const override { return displaced_.contains(lease); }
  [[nodiscard]] std::optional<WriteRefusal> write(std::span<const MovedKey> keys) override;
  void remove(std::span<const std::string> keys) override;

 private:
  void note_lease(const contract::EtcdLease& lease);
  [[nodiscard]] std::string stored_lease(uint64_t lease) const;
  [[nodiscard]] MovedKey key_of(const contract::KeyItem& item, Read read);

  Cluster& cluster_;
  std::string ns_;
  std::string snapshot_revision_;
  uint64_t etcd_revision_ = 0;
  // These map a lease's etcd id to its id in the HTTP API, and back. They contain only leases whose two ids
  // differ.
  std::map<uint64_t, std::string> stored_ids_;
  std::map<std::string, uint64_t> etcd_ids_;
  std::set<uint64_t> displaced_;
  bool has_raised_revisions_ = false;
};

}  // namespace patronus::ctl::etcd_move
