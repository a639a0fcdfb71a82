// The numbers of fields are those of etcd's rpc.proto and kv.proto.
#include "io/programs/patronusctl/etcd/source.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/key_range.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/protocols/grpc/protobuf.h"

namespace patronus::ctl::from_etcd {
namespace {

// etcd counts all remaining keys for each page, so pages grow while their keys are small.
constexpr uint64_t kSourcePageKeysMin = 8;
constexpr uint64_t kSourcePageKeysMax = 10'000;
constexpr uint64_t kSourcePageBytes = 8 * limits::kMiB;

grpc::Fields fields_of(std::string_view message) {
  std::optional<grpc::Fields> fields = grpc::Fields::parse(message, SIZE_MAX);
  if (!fields) throw Stop{kError, "the answer is no message of etcd"};
  return std::move(*fields);
}

// Of a list in a message.
std::vector<grpc::Fields> items_of(const grpc::Fields& message, uint32_t number) {
  std::vector<grpc::Fields> items;
  for (const grpc::Fields::One& one : message.all()) {
    if (one.number == number) items.push_back(fields_of(one.bytes));
  }
  return items;
}

}  // namespace

Source::Source(const RawConnection::Options& options, const std::string& user, const std::string& password)
    : name_(options.name),
      has_tls_(options.has_tls),
      connection_(options),
      client_(options.address, options.has_tls) {
  if (user.empty()) return;
  std::string request;
  grpc::append_bytes(request, 1, user);
  grpc::append_bytes(request, 2, password);
  const std::variant<std::string, grpc::Status> answer = try_call("/etcdserverpb.Auth/Authenticate", request);
  if (const auto* response = std::get_if<std::string>(&answer)) {
    metadata_.emplace_back("token", fields_of(*response).bytes(2));
  } else if (!std::get<grpc::Status>(answer).text.ends_with("authentication is not enabled")) {
    refuse(std::get<grpc::Status>(answer));
  }
}

std::variant<std::string, grpc::Status> Source::try_call(std::string_view method,
                                                         const std::string& request) {
  const int32_t id = client_.begin(method, metadata_);
  client_.send(id, request, true);
  try {
    for (connection_.send(client_.take_output()); !client_.status(id);
         connection_.send(client_.take_output())) {
      std::string bytes;
      connection_.receive(bytes);
      if (!client_.feed(bytes)) throw Stop{kError, name_ + " doesn't speak gRPC"};
    }
  } catch (Stop& stop) {
    if (!has_answered_)
      stop.message += has_tls_ ? "; check the port, and whether it needs --etcd-cert"
                               : "; check the port, and use https:// for TLS";
    throw;
  }
  has_answered_ = true;
  grpc::Status status = client_.status(id).value_or(grpc::Status{});
  std::optional<std::string> response = client_.take_message(id);
  client_.forget(id);
  if (status.code != grpc::Code::kOk || !response) return status;
  return std::move(*response);
}

std::string Source::call(std::string_view method, const std::string& request) {
  std::variant<std::string, grpc::Status> answer = try_call(method, request);
  if (const auto* status = std::get_if<grpc::Status>(&answer)) refuse(*status);
  return std::get<std::string>(std::move(answer));
}

void Source::refuse(const grpc::Status& status) const {
  const std::string said = name_ + " says: " + status.text;
  if (status.text.ends_with("user name is empty"))
    throw Stop{kNotAllowed, name_ + " needs a login; give --etcd-user NAME:PASSWORD"};
  if (status.code == grpc::Code::kPermissionDenied)
    throw Stop{kNotAllowed, said + "; log in as a user who may read all keys, or name some with --prefix"};
  if (status.text.find("authentication failed") != std::string::npos) throw Stop{kNotAllowed, said};
  if (status.text.ends_with("compacted"))
    throw Stop{kConflict, said + "; stop its clients, and run this again"};
  throw Stop{kError, said};
}

uint64_t Source::for_each_key(const std::string& prefix, bool with_values,
                              const std::function<void(const SourceKey&)>& visit) {
  std::string next = prefix.empty() ? std::string(1, '\0') : prefix;
  uint64_t revision = 0;
  uint64_t limit = kSourcePageKeysMin;
  for (bool has_more = true; has_more;) {
    std::string request;
    grpc::append_bytes(request, 1, next);
    grpc::append_bytes(request, 2, end_of_prefix(prefix));
    grpc::append_integer(request, 3, limit);
    grpc::append_integer(request, 4, revision);
    grpc::append_integer(request, 8, with_values ? 0 : 1);
    const std::string response = call("/etcdserverpb.KV/Range", request);
    const grpc::Fields page = fields_of(response);
    if (revision == 0) revision = fields_of(page.bytes(1)).integer(3);
    const std::vector<grpc::Fields> keys = items_of(page, 2);
    for (const grpc::Fields& key : keys)
      visit({key.bytes(1), key.bytes(5), key.integer(2), key.integer(3), key.integer(6)});
    has_more = page.integer(3) != 0 && !keys.empty();
    if (!has_more) break;
    next = std::string(keys.back().bytes(1)) + '\0';
    limit = std::clamp(limit * kSourcePageBytes / response.size(), kSourcePageKeysMin,
                       std::min(4 * limit, kSourcePageKeysMax));
  }
  return revision;
}

std::optional<std::vector<uint64_t>> Source::leases() {
  const std::variant<std::string, grpc::Status> answer = try_call("/etcdserverpb.Lease/LeaseLeases", "");
  if (const auto* status = std::get_if<grpc::Status>(&answer)) {
    if (status->code != grpc::Code::kPermissionDenied) refuse(*status);
    return std::nullopt;
  }
  std::vector<uint64_t> ids;
  for (const grpc::Fields& lease : items_of(fields_of(std::get<std::string>(answer)), 2))
    ids.push_back(lease.integer(1));
  return ids;
}

std::optional<int64_t> Source::lease_seconds(uint64_t lease) {
  std::string request;
  grpc::append_integer(request, 1, lease);
  const std::string response = call("/etcdserverpb.Lease/LeaseTimeToLive", request);
  const grpc::Fields fields = fields_of(response);
  if (static_cast<int64_t>(fields.integer(3)) < 0) return std::nullopt;
  return static_cast<int64_t>(fields.integer(4));
}

}  // namespace patronus::ctl::from_etcd
