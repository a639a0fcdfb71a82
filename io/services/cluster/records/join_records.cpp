#include "io/services/cluster/records/join_records.h"

#include "core/base/bytes.h"
#include "io/contract/cluster/balancer_limits.h"

namespace patronus::api {
namespace {

constexpr uint8_t kVersion = 1;
constexpr uint8_t kCountedTokenVersion = 2;

std::optional<StoredToken> decode_token(std::string_view bytes) {
  Reader in(bytes);
  const uint8_t version = in.u8();
  StoredToken token;
  token.expires_ms = in.i64();
  if (version == kVersion) {
    if (std::string used_by = in.text(limits::kJoinRecordBytesMax); !used_by.empty())
      token.uses.push_back({std::move(used_by), ""});
  } else {
    token.is_for_balancers = in.boolean();
    token.count = in.u32();
    token.code = in.text(limits::kJoinRecordBytesMax);
    token.uses.resize(in.count(limits::kJoinCountMax, 1));
    for (TokenUse& use : token.uses) {
      use.request = in.text(limits::kJoinRecordBytesMax);
      use.name = in.text(limits::kNodeIdBytesMax);
    }
    if (in.remaining() > 0) token.inviter = in.text(limits::kAccountIdBytesMax);
  }
  const bool known = version == kVersion || version == kCountedTokenVersion;
  return known && in.done() ? std::optional(token) : std::nullopt;
}

}  // namespace

std::string encode(const StoredToken& token) {
  std::string bytes;
  Writer out(bytes);
  out.u8(token.code.empty() ? kVersion : kCountedTokenVersion);
  out.i64(token.expires_ms);
  if (token.code.empty()) {
    out.bytes(token.uses.empty() ? "" : token.uses.front().request);
    return bytes;
  }
  out.boolean(token.is_for_balancers);
  out.u32(token.count);
  out.bytes(token.code);
  out.u32(static_cast<uint32_t>(token.uses.size()));
  for (const TokenUse& use : token.uses) {
    out.bytes(use.request);
    out.bytes(use.name);
  }
  if (!token.inviter.empty()) out.bytes(token.inviter);
  return bytes;
}

std::optional<StoredToken> stored_token(const StateView& store, const std::string& id) {
  const std::optional<KeyView> record = store.get(kJoinNamespace, std::string(kTokenPrefix) + id);
  return !record ? std::nullopt : decode_token(record->value);
}

std::vector<std::pair<std::string, StoredToken>> stored_tokens(const StateView& store) {
  std::vector<std::pair<std::string, StoredToken>> tokens;
  const ListQuery all{std::string(kJoinNamespace), std::string(kTokenPrefix), "", limits::kJoinTokensMax + 1,
                      false};
  for (const auto& item : store.list(all).items) {
    if (const std::optional<StoredToken> token = decode_token(item.record.value.view()))
      tokens.emplace_back(item.key, *token);
  }
  return tokens;
}

}  // namespace patronus::api
