#include "io/services/authority/stored_authority.h"

#include "core/base/bytes.h"
#include "core/state/system_data.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/node/operations/rewrap.h"

namespace patronus::api {
namespace {

constexpr uint8_t kAuthorityVersion = 1;

}  // namespace

std::string encode(const StoredAuthority& authority) {
  std::string bytes;
  Writer out(bytes);
  out.u8(kAuthorityVersion);
  out.bytes(authority.certificate);
  out.bytes(authority.wrapped_key);
  out.bytes(authority.roots);
  out.bytes(authority.pin);
  out.i64(authority.not_after);
  return bytes;
}

std::optional<StoredAuthority> stored_authority(const StateView& store) {
  const std::optional<KeyView> record = store.get(kJoinNamespace, kAuthorityKey);
  if (!record) return std::nullopt;
  Reader in(record->value);
  const bool known = in.u8() == kAuthorityVersion;
  StoredAuthority authority;
  authority.certificate = in.text(limits::kJoinRecordBytesMax);
  authority.wrapped_key = in.text(limits::kJoinRecordBytesMax);
  authority.roots = in.text(limits::kJoinRecordBytesMax);
  authority.pin = in.text(limits::kJoinRecordBytesMax);
  authority.not_after = in.i64();
  return known && in.done() ? std::optional(authority) : std::nullopt;
}

std::optional<BatchOp> rewrapped_authority(const StateView& store, auth::ClusterSecrets& secrets) {
  std::optional<StoredAuthority> stored = stored_authority(store);
  if (!stored || !rewrap(stored->wrapped_key, kAuthorityKeyPlace, secrets)) return std::nullopt;
  return replacement_of(store, kJoinNamespace, kAuthorityKey, encode(*stored));
}

}  // namespace patronus::api
