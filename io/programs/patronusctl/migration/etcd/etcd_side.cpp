// The numbers of fields are those of etcd's rpc.proto and kv.proto.
#include "io/programs/patronusctl/migration/etcd/etcd_side.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/key_range.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/protocols/grpc/protobuf.h"

namespace patronus::ctl::etcd_move {
namespace {

// etcd counts all remaining keys for each page, so pages grow while their keys are small.
constexpr uint64_t kEtcdPageKeysMin = 8;
constexpr uint64_t kEtcdPageKeysMax = 10'000;
constexpr uint64_t kEtcdPageBytes = 8 * limits::kMiB;

// etcd's error if its --max-txn-ops is lower than the size of our batch.
constexpr std::string_view kTooManyOperations = "too many operations in txn request";

grpc::Fields fields_of(std::string_view message) {
  std::optional<grpc::Fields> fields = grpc::Fields::parse(message, SIZE_MAX);
  if (!fields) throw Stop{kError, "the response is not a valid etcd message"};
  return std::move(*fields);
}

// Parses each element of the repeated message field `number`.
std::vector<grpc::Fields> items_of(const grpc::Fields& message, uint32_t number) {
  std::vector<grpc::Fields> items;
  for (const grpc::Fields::One& field : message.all()) {
    if (field.number == number) items.push_back(fields_of(field.bytes));
  }
  return items;
}

}  // namespace

EtcdSide::EtcdSide(const RawConnection::Options& options, const std::string& user,
                   const std::string& password)
    : name_(options.name),
      has_tls_(options.has_tls),
      connection_(options),
      client_(options.address, options.has_tls) {
  if (user.empty()) return;
  std::string request;
  grpc::append_bytes(request, 1, user);
  grpc::append_bytes(request, 2, password);
  const auto answer = try_call("/etcdserverpb.Auth/Authenticate", request);
  if (const auto* response = answer.if_ok()) {
    metadata_.emplace_back("token", fields_of(*response).bytes(2));
  } else if (!answer.error().text.ends_with("authentication is not enabled")) {
    refuse(answer.error());
  }
}

Result<std::string, grpc::Status> EtcdSide::try_call(std::string_view method, const std::string& request) {
  const int32_t id = client_.begin(method, metadata_);
  client_.send(id, request, true);
  try {
    for (connection_.send(client_.take_output()); !client_.status(id);
         connection_.send(client_.take_output())) {
      std::string bytes;
      connection_.receive(bytes);
      if (!client_.feed(bytes)) throw Stop{kError, name_ + " did not return a valid gRPC response"};
    }
  } catch (Stop& stop) {
    if (!has_responded_)
      stop.message += has_tls_ ? "; check the port and whether the server requires --etcd-cert"
                               : "; check the port, and use https:// for TLS";
    throw;
  }
  has_responded_ = true;
  grpc::Status status = client_.status(id).value_or(grpc::Status{});
  std::optional<std::string> response = client_.take_message(id);
  client_.forget(id);
  if (status.code != grpc::Code::kOk || !response) return status;
  return std::move(*response);
}

std::string EtcdSide::call(std::string_view method, const std::string& request) {
  auto answer = try_call(method, request);
  if (const auto* status = answer.if_error()) refuse(*status);
  return *std::move(answer);
}

void EtcdSide::refuse(const grpc::Status& status) const {
  const std::string said = name_ + " returned an error: " + status.text;
  if (status.text.ends_with("user name is empty"))
    throw Stop{kNotAllowed, name_ + " requires authentication; use --etcd-user NAME:PASSWORD"};
  if (status.code == grpc::Code::kPermissionDenied)
    throw Stop{kNotAllowed,
               said + "; log in as a user with access to all keys, or select a subset with --prefix"};
  if (status.text.contains("authentication failed")) throw Stop{kNotAllowed, said};
  if (status.text.ends_with("compacted"))
    throw Stop{kConflict, said + "; stop the etcd clients and try again"};
  if (status.text.ends_with("database space exceeded"))
    throw Stop{kError, said + "; raise etcd's --quota-backend-bytes, then run etcdctl alarm disarm"};
  throw Stop{kError, said};
}

std::optional<EtcdStatus> EtcdSide::status() {
  const auto response = try_call("/etcdserverpb.Maintenance/Status", "");
  if (!response.ok()) return std::nullopt;
  const grpc::Fields fields = fields_of(*response);
  EtcdStatus status{std::string(fields.bytes(2)), fields.integer(3), fields.integer(12)};
  for (const grpc::Fields::One& field : fields.all()) {
    if (field.number == 8) status.errors.emplace_back(field.bytes);
  }
  return status;
}

void EtcdSide::for_each_key(const std::string& prefix, Read read, const Visit& visit) {
  std::string next = prefix.empty() ? std::string(1, '\0') : prefix;
  uint64_t revision = 0;
  uint64_t limit = kEtcdPageKeysMin;
  for (bool has_more = true; has_more;) {
    std::string request;
    grpc::append_bytes(request, 1, next);
    grpc::append_bytes(request, 2, end_of_prefix(prefix));
    grpc::append_integer(request, 3, limit);
    grpc::append_integer(request, 4, revision);
    grpc::append_integer(request, 8, read == Read::kNames ? 1 : 0);
    const std::string response = call("/etcdserverpb.KV/Range", request);
    const grpc::Fields page = fields_of(response);
    if (revision == 0) revision = fields_of(page.bytes(1)).integer(3);
    if (read == Read::kSnapshot) snapshot_revision_ = revision;
    const std::vector<grpc::Fields> keys = items_of(page, 2);
    // Otherwise --mirror would delete the keys that the response lacks. The count includes later pages.
    if (revision == 0 || (page.integer(3) != 0 ? keys.empty() : keys.size() != page.integer(4)))
      throw Stop{kError, name_ + " returned an incomplete key list"};
    for (const grpc::Fields& key : keys)
      visit({std::string(key.bytes(1)), std::string(key.bytes(5)), key.integer(2), key.integer(3),
             key.integer(6)});
    has_more = page.integer(3) != 0;
    if (!has_more) break;
    next = std::string(keys.back().bytes(1)) + '\0';
    limit = std::clamp(limit * kEtcdPageBytes / response.size(), kEtcdPageKeysMin,
                       std::min(4 * limit, kEtcdPageKeysMax));
  }
}

std::optional<std::vector<uint64_t>> EtcdSide::leases() {
  const auto answer = try_call("/etcdserverpb.Lease/LeaseLeases", "");
  if (const auto* status = answer.if_error()) {
    if (status->code != grpc::Code::kPermissionDenied) refuse(*status);
    return std::nullopt;
  }
  std::vector<uint64_t> ids;
  for (const grpc::Fields& lease : items_of(fields_of(*answer), 2)) ids.push_back(lease.integer(1));
  return ids;
}

std::optional<int64_t> EtcdSide::lease_seconds(uint64_t lease) {
  std::string request;
  grpc::append_integer(request, 1, lease);
  const std::string response = call("/etcdserverpb.Lease/LeaseTimeToLive", request);
  const grpc::Fields fields = fields_of(response);
  if (static_cast<int64_t>(fields.integer(3)) < 0) return std::nullopt;
  return static_cast<int64_t>(fields.integer(4));
}

void EtcdSide::add_leases(std::span<const MovedLease> leases) {
  for (const MovedLease& lease : leases) {
    std::string grant;
    grpc::append_integer(grant, 1, static_cast<uint64_t>(lease.ttl_seconds));
    grpc::append_integer(grant, 2, lease.id);
    const auto response = try_call("/etcdserverpb.Lease/LeaseGrant", grant);
    const auto* status = response.if_error();
    if (status == nullptr) continue;
    if (!status->text.ends_with("lease already exists")) refuse(*status);
    std::string renewal;
    grpc::append_integer(renewal, 1, lease.id);
    call("/etcdserverpb.Lease/LeaseKeepAlive", renewal);
  }
}

uint64_t EtcdSide::lease_ending_in(int64_t seconds) {
  const int64_t now = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::seconds(1);
  uint64_t& lease = leases_by_end_[now + seconds];
  if (lease != 0) return lease;
  std::string grant;
  grpc::append_integer(grant, 1, static_cast<uint64_t>(seconds));
  const std::string response = call("/etcdserverpb.Lease/LeaseGrant", grant);
  return lease = fields_of(response).integer(2);
}

std::optional<WriteRefusal> EtcdSide::write(std::span<const MovedKey> keys) {
  std::string request;
  for (const MovedKey& key : keys) {
    const size_t begin = request.size();
    grpc::append_bytes(request, 1, key.key);
    grpc::append_bytes(request, 2, key.value);
    grpc::append_integer(request, 3, key.ttl_seconds != 0 ? lease_ending_in(key.ttl_seconds) : key.lease);
    if (keys.size() == 1) break;
    grpc::wrap_field(request, begin, 2);  // RequestOp.request_put
    grpc::wrap_field(request, begin, 2);  // TxnRequest.success
  }
  const auto response = try_call(keys.size() == 1 ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/Txn", request);
  const auto* status = response.if_error();
  if (status == nullptr) return std::nullopt;
  if (status->text.ends_with("requested lease not found")) return WriteRefusal{true};
  if (status->text.ends_with("request is too large") || status->text.contains("larger than max"))
    return WriteRefusal{false, "too large for etcd; raise etcd's --max-request-bytes"};
  if (status->text.ends_with(kTooManyOperations)) return WriteRefusal{false, status->text};
  refuse(*status);
}

void EtcdSide::remove(std::span<const std::string> keys) {
  std::string request;
  for (const std::string& key : keys) {
    const size_t begin = request.size();
    grpc::append_bytes(request, 1, key);
    grpc::wrap_field(request, begin, 3);  // RequestOp.request_delete_range
    grpc::wrap_field(request, begin, 2);  // TxnRequest.success
  }
  const auto response = try_call("/etcdserverpb.KV/Txn", request);
  const auto* status = response.if_error();
  if (status == nullptr) return;
  if (!status->text.ends_with(kTooManyOperations) || keys.size() == 1) refuse(*status);
  remove(keys.first(keys.size() / 2));
  remove(keys.subspan(keys.size() / 2));
}

}  // namespace patronus::ctl::etcd_move
