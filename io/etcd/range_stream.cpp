#include "io/etcd/range_stream.h"

#include <optional>
#include <utility>

#include "io/etcd/limits.h"
#include "io/etcd/responses.h"

namespace patronus::etcd {

RangeStream::RangeStream(const Store& store, RangeRequest request, Permit permit)
    : store_(store),
      request_(std::move(request)),
      permit_(std::move(permit)),
      revision_(request_.revision > 0 ? Index{static_cast<uint64_t>(request_.revision)} : store.applied()),
      lease_ms_(request_.revision > 0 ? 0 : store.kv().lease_ms()) {
  for (const Item& lease : store.kv().space(kLeaseNamespace).expiring) {
    if (lease.expires_lease_ms() > lease_ms_) break;
    if (const std::optional<LeaseId> id = lease_id(lease.key())) ended_.insert(*id);
  }
}

Stream::Next RangeStream::turn(const Turn& turn, std::string& out) {
  const std::optional<KeysAt> keys = store_.keys_at(kNamespace, request_.range(), revision_);
  if (turn.drains || !keys || !permit_.may_read(kNamespace)) return Next::kEnd;
  size_t looked = 0;
  std::optional<std::string> next;
  keys->scan([&](const KeyView& one, bool exists) {
    if (out.size() >= turn.room || ++looked > limits::kEtcdKeysPerTurn) {
      next = one.key;
      return false;
    }
    const bool has_expired = one.expires_lease_ms != 0 && one.expires_lease_ms <= lease_ms_;
    if (!exists || has_expired || ended_.contains(one.lease)) return true;
    ++count_;
    if (request_.count_only || (request_.limit != 0 && listed_ == request_.limit)) return true;
    out += listed_++ == 0 ? R"(,"kvs":[)" : ",";
    json::Writer item(out);
    put_key(item.begin_object(), one, !request_.keys_only);
    item.finish();
    return true;
  });
  if (next) {
    request_.key = std::move(*next);
    return Next::kContinue;
  }
  if (listed_ > 0) out += ']';
  if (listed_ > 0 && listed_ < count_) out += R"(,"more":true)";
  if (count_ > 0) out += R"(,"count":")" + std::to_string(count_) + '"';
  out += '}';
  return Next::kEnd;
}

}  // namespace patronus::etcd
