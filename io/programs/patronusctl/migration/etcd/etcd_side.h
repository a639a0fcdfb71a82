// A running etcd, over gRPC.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/programs/patronusctl/client/raw_connection.h"
#include "io/programs/patronusctl/migration/etcd/side.h"
#include "io/protocols/grpc/client.h"

namespace patronus::ctl::etcd_move {

struct EtcdStatus {
  std::string version;
  uint64_t database_bytes = 0;
  uint64_t quota_bytes = 0;  // 0: this version doesn't report it
  std::vector<std::string> errors = {};
};

class EtcdSide final : public Side {
 public:
  // Without a user, it doesn't log in.
  EtcdSide(const RawConnection::Options& options, const std::string& user, const std::string& password);

  // nullopt if this user may not ask for it.
  [[nodiscard]] std::optional<EtcdStatus> status();

  [[nodiscard]] std::string name() const override { return "etcd"; }
  void for_each_key(const std::string& prefix, Read read, const Visit& visit) override;
  [[nodiscard]] uint64_t snapshot_revision() const override { return snapshot_revision_; }
  [[nodiscard]] std::optional<std::vector<uint64_t>> leases() override;
  [[nodiscard]] std::optional<int64_t> lease_seconds(uint64_t lease) override;

  // Accepts every key: etcd's size limit is a server setting that clients can't read.
  [[nodiscard]] std::optional<std::string> check_key(const MovedKey&) const override { return std::nullopt; }
  // Does nothing: etcd's API can't raise the revision.
  void prepare(uint64_t) override {}
  void add_leases(std::span<const MovedLease> leases) override;
  [[nodiscard]] std::optional<WriteRefusal> write(std::span<const MovedKey> keys) override;
  void remove(std::span<const std::string> keys) override;

 private:
  Result<std::string, grpc::Status> try_call(std::string_view method, const std::string& request);
  std::string call(std::string_view method, const std::string& request);
  [[noreturn]] void refuse(const grpc::Status& status) const;
  // Keys that expire in the same second share a new lease.
  [[nodiscard]] uint64_t lease_ending_in(int64_t seconds);

  std::string name_;
  bool has_tls_;
  RawConnection connection_;
  grpc::Client client_;
  grpc::Client::Metadata metadata_;
  bool has_responded_ = false;
  uint64_t snapshot_revision_ = 0;
  std::map<int64_t, uint64_t> leases_by_end_;
};

}  // namespace patronus::ctl::etcd_move
