#include "sim/workload/grpc_call.h"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

#include "io/base/json/base64.h"
#include "io/base/json/json.h"
#include "io/protocols/grpc/protobuf.h"
#include "sim/model/json.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

using model::Json;

struct Rpc {
  std::string_view path;
  std::string_view method;
  std::string_view request;
  std::string_view response;
};
constexpr Rpc kRpcs[] = {
    {"/v3/kv/range", "/etcdserverpb.KV/Range", "Range", "Ranged"},
    {"/v3/kv/put", "/etcdserverpb.KV/Put", "Put", "Putted"},
    {"/v3/kv/deleterange", "/etcdserverpb.KV/DeleteRange", "Delete", "Deleted"},
    {"/v3/kv/txn", "/etcdserverpb.KV/Txn", "Txn", "Transacted"},
    {"/v3/kv/compaction", "/etcdserverpb.KV/Compact", "Compact", "Done"},
    {"/v3/watch", "/etcdserverpb.Watch/Watch", "Watch", "Watched"},
    {"/v3/lease/grant", "/etcdserverpb.Lease/LeaseGrant", "Grant", "Leased"},
    {"/v3/lease/revoke", "/etcdserverpb.Lease/LeaseRevoke", "Lease", "Done"},
    {"/v3/lease/keepalive", "/etcdserverpb.Lease/LeaseKeepAlive", "Lease", "Leased"},
    {"/v3/lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive", "Lease", "Leased"},
    {"/v3/lock/lock", "/v3lockpb.Lock/Lock", "Campaign", "Locked"},
    {"/v3/lock/unlock", "/v3lockpb.Lock/Unlock", "Unlock", "Done"},
    {"/v3/election/campaign", "/v3electionpb.Election/Campaign", "Campaign", "Elected"},
    {"/v3/election/proclaim", "/v3electionpb.Election/Proclaim", "Proclaim", "Done"},
    {"/v3/election/resign", "/v3electionpb.Election/Resign", "Proclaim", "Done"},
    {"/v3/election/leader", "/v3electionpb.Election/Leader", "Campaign", "Led"},
    {"/v3/election/observe", "/v3electionpb.Election/Observe", "Campaign", "Led"},
    {"/health/ready", "/grpc.health.v1.Health/Watch", "Empty", "Health"},
};

// Number, name and type of each field. A type is a message, i (integer), u (unsigned), b (bytes), t (text), f
// (flag), or the names of an enumeration. With * before it, the field is a list.
constexpr std::pair<std::string_view, std::string_view> kSchema[] = {
    {"Empty", ""},
    {"Header", "1 cluster_id u 2 member_id u 3 revision i 4 raft_term u"},
    {"Done", "1 header Header"},
    {"Kv", "1 key b 2 create_revision i 3 mod_revision i 4 version i 5 value b 6 lease i"},
    {"Range",
     "1 key b 2 range_end b 3 limit i 4 revision i 5 sort_order NONE|ASCEND|DESCEND 6 sort_target "
     "KEY|VERSION|CREATE|MOD|VALUE "
     "7 serializable f 8 keys_only f 9 count_only f 10 min_mod_revision i 11 max_mod_revision i 12 "
     "min_create_revision i 13 max_create_revision i"},
    {"Ranged", "1 header Header 2 kvs *Kv 3 more f 4 count i"},
    {"Put", "1 key b 2 value b 3 lease i 4 prev_kv f 5 ignore_value f 6 ignore_lease f"},
    {"Putted", "1 header Header 2 prev_kv Kv"},
    {"Delete", "1 key b 2 range_end b 3 prev_kv f"},
    {"Deleted", "1 header Header 2 deleted i 3 prev_kvs *Kv"},
    {"Compare",
     "1 result EQUAL|GREATER|LESS|NOT_EQUAL 2 target VERSION|CREATE|MOD|VALUE|LEASE 3 key b 4 version i 5 "
     "create_revision i "
     "6 mod_revision i 7 value b 8 lease i 64 range_end b"},
    {"Op", "1 request_range Range 2 request_put Put 3 request_delete_range Delete 4 request_txn Txn"},
    {"Result",
     "1 response_range Ranged 2 response_put Putted 3 response_delete_range Deleted 4 response_txn "
     "Transacted"},
    {"Txn", "1 compare *Compare 2 success *Op 3 failure *Op"},
    {"Transacted", "1 header Header 2 succeeded f 3 responses *Result"},
    {"Compact", "1 revision i"},
    {"Create",
     "1 key b 2 range_end b 3 start_revision i 4 progress_notify f 5 filters *NOPUT|NODELETE 6 prev_kv f 7 "
     "watch_id i 8 fragment f"},
    {"Cancel", "1 watch_id i"},
    {"Watch", "1 create_request Create 2 cancel_request Cancel 3 progress_request Empty"},
    {"Event", "1 type PUT|DELETE 2 kv Kv 3 prev_kv Kv"},
    {"Watched",
     "1 header Header 2 watch_id i 3 created f 4 canceled f 5 compact_revision i 6 cancel_reason t 7 "
     "fragment f 11 events *Event"},
    {"Grant", "1 TTL i 2 ID i"},
    {"Lease", "1 ID i 2 keys f"},
    {"Leased", "1 header Header 2 ID i 3 TTL i 4 grantedTTL i 5 keys *b"},
    {"Campaign", "1 name b 2 lease i 3 value b"},
    {"Locked", "1 header Header 2 key b"},
    {"Unlock", "1 key b"},
    {"Leader", "1 name b 2 key b 3 rev i 4 lease i"},
    {"Elected", "1 header Header 2 leader Leader"},
    {"Proclaim", "1 leader Leader 2 value b"},
    {"Led", "1 header Header 2 kv Kv"},
    {"Health", "1 status UNKNOWN|SERVING|NOT_SERVING"},
};

struct SchemaField {
  uint32_t number = 0;
  std::string name;
  std::string type;
  bool is_list = false;
  std::vector<std::string> choices;
};

const std::vector<SchemaField>& schema_of(std::string_view message) {
  static const auto kAll = [] {
    std::map<std::string_view, std::vector<SchemaField>> all;
    for (const auto& [name, text] : kSchema) {
      std::vector<SchemaField>& fields = all[name];
      std::istringstream tokens{std::string(text)};
      for (SchemaField field; tokens >> field.number >> field.name >> field.type; field = {}) {
        field.is_list = field.type.starts_with('*');
        field.type.erase(0, field.is_list ? 1 : 0);
        std::istringstream choices(field.type.contains('|') ? field.type : "");
        for (std::string choice; std::getline(choices, choice, '|');) field.choices.push_back(choice);
        fields.push_back(field);
      }
    }
    return all;
  }();
  return kAll.at(message);
}

std::string to_protobuf(std::string_view type, const Json& message) {
  std::string out;
  for (const SchemaField& field : schema_of(type)) {
    if (!model::has(message, field.name)) continue;
    for (const Json& value :
         field.is_list ? model::list_of(message, field.name) : model::List{message.get(field.name)}) {
      if (!field.choices.empty()) {
        grpc::append_integer(
            out, field.number,
            static_cast<uint64_t>(std::ranges::find(field.choices, value.to_str()) - field.choices.begin()));
      } else if (field.type == "f") {
        grpc::append_integer(out, field.number, value.evaluate_as_boolean() ? 1 : 0);
      } else if (field.type == "i") {
        grpc::append_integer(out, field.number, static_cast<uint64_t>(std::stoll(value.to_str())));
      } else {
        grpc::append_bytes(
            out, field.number,
            field.type == "b" ? json::base64_decode(value.to_str()).value() : to_protobuf(field.type, value));
      }
    }
  }
  return out;
}

Json from_protobuf(std::string_view type, std::string_view bytes) {
  const std::optional<grpc::Fields> fields = grpc::Fields::parse(bytes, SIZE_MAX);
  if (!fields) throw Violation("model", "a node sends malformed protobuf");
  picojson::object message;
  for (const grpc::Fields::One& received : fields->all()) {
    const auto field = std::ranges::find(schema_of(type), received.number, &SchemaField::number);
    if (field == schema_of(type).end() || (!field->is_list && message.contains(field->name)))
      throw Violation("model", "a node sends an unknown or repeated field in " + std::string(type));
    const Json value = !field->choices.empty() ? Json(field->choices.at(received.integer))
                       : field->type == "f"    ? Json(received.integer != 0)
                       : field->type == "i"    ? Json(std::to_string(static_cast<int64_t>(received.integer)))
                       : field->type == "u"    ? Json(std::to_string(received.integer))
                       : field->type == "t"    ? Json(std::string(received.bytes))
                       : field->type == "b"    ? Json(json::base64_encode(received.bytes))
                                               : from_protobuf(field->type, received.bytes);
    if (field->is_list) {
      message.try_emplace(field->name, model::List()).first->second.get<model::List>().push_back(value);
    } else {
      message[field->name] = value;
    }
  }
  return Json(std::move(message));
}

int http_status_of(const grpc::Status& status) {
  using enum grpc::Code;
  static const std::map<grpc::Code, int> kStatuses{
      {kUnknown, 409},     {kNotFound, 404},        {kPermissionDenied, 403}, {kFailedPrecondition, 412},
      {kUnavailable, 503}, {kUnauthenticated, 401}, {kResourceExhausted, 429}};
  if (status.text == "etcdserver: user name is empty") return 401;
  return kStatuses.contains(status.code) ? kStatuses.at(status.code) : 400;
}

}  // namespace

GrpcCall::GrpcCall(grpc::Client& client, std::string_view path, const grpc::Client::Metadata& metadata)
    : client_(client) {
  const Rpc* rpc = std::ranges::find(kRpcs, path, &Rpc::path);
  if (rpc == std::end(kRpcs)) throw Violation("model", "the schema lacks " + std::string(path));
  request_type_ = rpc->request;
  response_type_ = rpc->response;
  id_ = client.begin(rpc->method, metadata);
}

void GrpcCall::send(const std::string& json, bool is_last) {
  client_.send(id_, to_protobuf(request_type_, *json::parse(json)), is_last);
}

std::optional<std::string> GrpcCall::take_message() {
  const std::optional<std::string> message = client_.take_message(id_);
  return message ? std::optional(from_protobuf(response_type_, *message).serialize()) : std::nullopt;
}

std::optional<HttpAnswer> GrpcCall::take_answer() {
  const std::optional<grpc::Status>& ending = status();
  if (!ending) return std::nullopt;
  if (ending->code == grpc::Code::kOk) return HttpAnswer{200, "", take_message().value_or("no message")};
  return HttpAnswer{
      http_status_of(*ending), "",
      model::object({{"code", static_cast<int64_t>(ending->code)}, {"message", ending->text}}).serialize()};
}

}  // namespace patronus::sim
