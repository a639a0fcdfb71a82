// Tokens of programs. Each is a key of the system, named by the token's id, which is made from the secret but
// doesn't reveal it. So the state's keys take care of storage, checkpoints, snapshots and quota.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/entry.h"
#include "core/state/accounts/account_ops.h"
#include "core/state/system_data.h"

namespace patronus {

// Of clients whose token has none of its own.
inline constexpr std::string_view kSharedEtcdNamespace = "etcd";
inline constexpr std::string_view kSharedRedisName = "redis";

// Limits a token while its creator is not an enabled administrator.
struct TokenCap {
  UserRole full_role = UserRole::kMember;     // which the token gets back afterwards
  std::optional<UserRole> creator_role = {};  // nullopt: disabled, so the token is suspended

  void serialize(auto& ar) {
    ar(full_role, UserRole::kMember);
    ar(creator_role, UserRole::kMember);
  }
  friend bool operator==(const TokenCap&, const TokenCap&) = default;
};

struct ApiToken {
  std::string name;
  UserRole role = UserRole::kViewer;    // in effect
  std::vector<std::string> namespaces;  // of keys; nothing else may be used. Empty: no such limit
  int64_t created_wall_ms = 0;
  int64_t expires_wall_ms = 0;  // 0: never
  std::string created_by;       // a user's id; below protocol::kClosedAccess also that of another token
  // Of its Redis database 0, see redis_database(). It may use these like `namespaces`. Empty: it has none of
  // its own.
  std::string redis_namespace = {};
  std::string etcd_namespace = {};  // the same for its keys of etcd's API
  // Names of the keys of its client certificates (tls::key_name), the oldest first.
  std::vector<std::string> keys = {};
  // Of the applications whose login it passes. nullopt: all, if its role suffices.
  std::optional<std::vector<std::string>> hosts = {};
  std::optional<TokenCap> cap = {};
  bool is_kept = false;     // `created_by` has taken it over from its creator, and has not confirmed it yet
  bool is_earlier = false;  // see NamespaceSettings::admits_earlier_tokens

  // Only for the keys and locks of certain namespaces.
  [[nodiscard]] bool is_limited() const {
    return !namespaces.empty() || !redis_namespace.empty() || !etcd_namespace.empty();
  }
  [[nodiscard]] bool names(std::string_view ns) const;
  [[nodiscard]] bool is_suspended() const { return cap && !cap->creator_role; }
  [[nodiscard]] UserRole full_role() const { return cap ? cap->full_role : role; }
  // Gives it the rights that a creator with this role allows; nullopt: the creator is disabled.
  void follow(std::optional<UserRole> creator_role);

  void serialize(auto& ar) {
    uint8_t layout = cap || is_kept || is_earlier               ? 5
                     : hosts                                    ? 4
                     : !etcd_namespace.empty() || !keys.empty() ? 3
                     : !redis_namespace.empty()                 ? 2
                                                                : 1;
    ar(layout);
    ar.check(layout >= 1 && layout <= 5);
    ar(name, limits::kApiTokenNameBytesMax);
    serialize_role(ar, role);
    ar(namespaces, limits::kApiTokenNamespacesMax, 4, limits::kNamespaceBytesMax);
    ar(created_wall_ms);
    ar(expires_wall_ms);
    ar(created_by, limits::kAccountIdBytesMax);
    if (layout >= 2) ar(redis_namespace, limits::kNamespaceBytesMax);
    if (layout < 3) return;
    ar(etcd_namespace, limits::kNamespaceBytesMax);
    ar(keys, limits::kApiTokenKeysMax, 4, limits::kKeyNameBytes);
    if (layout < 4) return;
    if (layout == 4)
      return ar(hosts ? *hosts : hosts.emplace(), limits::kApiTokenHostsMax, 4, limits::kAddressBytesMax);
    ar(hosts, limits::kApiTokenHostsMax, size_t{4}, limits::kAddressBytesMax);
    ar(cap);
    ar(is_kept);
    ar(is_earlier);
    ar.needs(protocol::kClosedAccess);
  }
  friend bool operator==(const ApiToken&, const ApiToken&) = default;
};

// The namespace of a Redis database, given that of database 0.
[[nodiscard]] std::string redis_database(std::string_view first, int64_t number);
// The reverse for databases above 0; empty if the name is not that of one.
[[nodiscard]] std::string_view first_database_of(std::string_view ns);

[[nodiscard]] inline bool has_expired(const ApiToken& token, const Stamp& now) {
  return token.expires_wall_ms != 0 &&
         token.expires_wall_ms <= (MUTANT(kTokenByLease) ? now.lease_ms : now.wall_ms);
}

[[nodiscard]] inline bool is_usable(const ApiToken& token, const Stamp& now) {
  return !token.is_suspended() && !has_expired(token, now);
}

[[nodiscard]] inline std::string encode(const ApiToken& token) { return serialized(token); }
// nullopt if the bytes are not a valid token.
[[nodiscard]] inline std::optional<ApiToken> decode_api_token(std::string_view bytes) {
  return deserialized<ApiToken>(bytes);
}

}  // namespace patronus
