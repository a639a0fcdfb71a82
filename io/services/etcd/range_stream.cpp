#include "io/services/etcd/range_stream.h"

#include <optional>
#include <utility>

#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/limits.h"

namespace patronus::etcd {

RangeStream::RangeStream(Client client, RangeRequest request)
    : client_(std::move(client)),
      request_(std::move(request)),
      revision_(request_.revision > 0 ? Index{static_cast<uint64_t>(request_.revision)}
                                      : client_.store().applied()),
      lease_ms_(request_.revision > 0 ? 0 : client_.store().kv().lease_ms()),
      pass_{request_.key},
      measures_(client_.encoding == Encoding::kProtobuf) {
  Out head(client_.encoding, head_);
  put_header(head, client_.header(client_.store().applied()));
  for (const Item& lease : client_.store().kv().space(kLeaseNamespace).expiring) {
    if (lease.expires_lease_ms() > lease_ms_) break;
    if (const std::optional<LeaseId> id = lease_id(lease.key())) ended_.insert(*id);
  }
}

Stream::Next RangeStream::turn(const Turn& turn, std::string& out) {
  if (!measures_) out = std::exchange(head_, {});
  const std::optional<KeysAt> keys =
      client_.store().keys_at(client_.ns, {pass_.next, request_.end}, revision_);
  if (turn.drains || !keys || !client_.may(Action::kRead)) {
    ending_ = !keys && request_.revision > 0 ? compacted() : Stream::ending();
    return Next::kEnd;
  }
  if (!go_on(*keys, turn.room, out)) return Next::kContinue;
  if (!std::exchange(measures_, false)) {
    out += tail();
    return Next::kEnd;
  }
  const size_t size = head_.size() + pass_.bytes + tail().size();
  if (size > INT32_MAX) {
    ending_ = error(Code::kResourceExhausted, "a response has less than 2 GiB; read the keys with a limit");
    return Next::kEnd;
  }
  head_.insert(0, grpc::frame_head(size));
  pass_ = {request_.key};
  return Next::kContinue;
}

bool RangeStream::go_on(const KeysAt& keys, size_t room, std::string& out) {
  size_t looked = 0;
  std::optional<std::string> next;
  keys.scan([&](const KeyView& one, bool exists) {
    if (out.size() >= room || ++looked > limits::kEtcdKeysPerTurn) {
      next = one.key;
      return false;
    }
    const bool has_expired = one.expires_lease_ms != 0 && one.expires_lease_ms <= lease_ms_;
    if (!exists || has_expired || ended_.contains(one.lease)) return true;
    ++pass_.count;
    if (request_.count_only || (request_.limit != 0 && pass_.listed == request_.limit)) return true;
    if (measures_) {
      pass_.bytes += measure(one);
    } else {
      write(one, out);
    }
    ++pass_.listed;
    return true;
  });
  if (!next) return true;
  pass_.next = std::move(*next);
  return false;
}

void RangeStream::write(const KeyView& one, std::string& out) const {
  const bool is_json = client_.encoding == Encoding::kJson;
  if (is_json) out += pass_.listed == 0 ? R"(,"kvs":[)" : ",";
  const size_t begin = out.size();
  Out item(client_.encoding, out);
  put_key(item, one, !request_.keys_only);
  item.finish();
  if (!is_json) grpc::wrap_field(out, begin, kRangeKeys.number);
}

size_t RangeStream::measure(const KeyView& one) const {
  std::string others;
  Out item(Encoding::kProtobuf, others);
  put_key(item, one, false);
  const bool has_value = !request_.keys_only && !one.value.empty();
  return grpc::field_size(
      kRangeKeys.number,
      others.size() + (has_value ? grpc::field_size(kKeyValue.number, one.value.size()) : 0));
}

std::string RangeStream::tail() const {
  std::string text;
  Out out(client_.encoding, text);
  put_count(out, pass_.listed > 0 && pass_.listed < pass_.count, pass_.count);
  out.finish();
  if (client_.encoding == Encoding::kProtobuf) return text;
  // These fields continue the object.
  return (pass_.listed > 0 ? "]" : "") + text.replace(0, 1, pass_.count > 0 ? "," : "");
}

}  // namespace patronus::etcd
