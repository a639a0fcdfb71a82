// Reads a running etcd over gRPC. Every call throws Stop if it fails.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "io/programs/patronusctl/client/raw_connection.h"
#include "io/protocols/grpc/client.h"

namespace patronus::ctl::from_etcd {

// Valid during the visit.
struct SourceKey {
  std::string_view key;
  std::string_view value;
  uint64_t create_revision = 0;
  uint64_t mod_revision = 0;
  uint64_t lease = 0;
};

class Source {
 public:
  // Without a user, it doesn't log in.
  Source(const RawConnection::Options& options, const std::string& user, const std::string& password);

  // Visits the keys that begin with the prefix, all at one revision, which it returns.
  uint64_t for_each_key(const std::string& prefix, bool with_values,
                        const std::function<void(const SourceKey&)>& visit);
  // nullopt if this user may not list them.
  [[nodiscard]] std::optional<std::vector<uint64_t>> leases();
  // The seconds that it was granted; nullopt if it has ended.
  [[nodiscard]] std::optional<int64_t> lease_seconds(uint64_t lease);

 private:
  [[nodiscard]] std::variant<std::string, grpc::Status> try_call(std::string_view method,
                                                                 const std::string& request);
  [[nodiscard]] std::string call(std::string_view method, const std::string& request);
  [[noreturn]] void refuse(const grpc::Status& status) const;

  std::string name_;
  bool has_tls_;
  RawConnection connection_;
  grpc::Client client_;
  grpc::Client::Metadata metadata_;
  bool has_answered_ = false;
};

}  // namespace patronus::ctl::from_etcd
