// Tokens of programs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/rights/limits.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct Token {
  std::string id = {};
  std::string name = {};
  std::string role = {};
  std::vector<std::string> namespaces = {};
  std::string redis_namespace = {};
  std::string etcd_namespace = {};
  std::optional<std::vector<std::string>> hosts = {};
  uint64_t certificates = 0;
  Time created_at = {};
  std::string created_by = {};
  Time expires_at = {};
  std::string capped_from = {};
  bool suspended = false;

  Object table() {
    return {
        "Token",
        {{"id", id},
         {"name", name},
         {"role", role, kRole},
         {"namespaces", namespaces,
          "If empty, the token is unrestricted unless it has a redis_namespace or etcd_namespace."},
         {"redis_namespace", redis_namespace, kOrNull,
          "The namespace for Redis database 0, if the token has dedicated databases."},
         {"etcd_namespace", etcd_namespace, kOrNull,
          "The namespace for the etcd API, if the token has a dedicated one."},
         {"hosts", hosts, "Application hosts that accept the token for login, or null if unrestricted."},
         {"certificates", certificates, kLater,
          "Number of client certificates that authenticate as this token."},
         {"created_at", created_at},
         {"created_by", created_by,
          "The ID of the user who created the token, directly or with another token, or who took it over."},
         {"expires_at", expires_at, kOrNull},
         {"capped_from", capped_from, optional(kRole),
          "The role that the token gets back once its creator has it again."},
         {"suspended", suspended, kOptional, "True while the token's creator is disabled."}}};
  }
};

struct ListedToken : Token {
  Time last_used_at = {};
  std::string unconfirmed = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"last_used_at", last_used_at, kOrNull,
              "May lag by up to five minutes if the token was used on another node."},
             {"unconfirmed", unconfirmed, kOptional,
              "Why an administrator should replace or confirm the token."}},
            &table_of<Token>()};
  }
};

struct CreatedToken : Token {
  std::string token = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"", {{"token", token, "Use with Authorization: Bearer."}}, &table_of<Token>()}; }
};

struct NewToken {
  std::string name = {};
  std::string role = {};
  std::vector<std::string> namespaces = {};
  std::string redis_namespace = {};
  std::string etcd_namespace = {};
  std::optional<std::vector<std::string>> hosts = {};
  std::string expires_at = {};

  Object table() {
    return {{"name", name, text(1, limits::kApiTokenNameBytesMax)},
            {"role", role, kRole},
            {"namespaces", namespaces,
             optional(list_of(text(1, limits::kNamespaceBytesMax), limits::kApiTokenNamespacesMax)),
             "Restricts the token to keys and locks in these namespaces. If omitted, the token has all the "
             "permissions of its role."},
            {"redis_namespace", redis_namespace, optional(text(1, limits::kRedisNamespaceBytesMax)),
             "Gives the token 16 dedicated Redis databases: the namespaces NAME and NAME-1 to NAME-15. The "
             "token is restricted to these and to `namespaces`."},
            {"etcd_namespace", etcd_namespace, optional(text(1, limits::kNamespaceBytesMax)),
             "Gives the token a dedicated namespace for the etcd API. The token is restricted to this "
             "namespace and any others assigned to it."},
            {"hosts", hosts, optional(list_of(text(limits::kAddressBytesMax), limits::kApiTokenHostsMax)),
             "Application hosts that accept the token for login. Defaults to none for the member role and to "
             "all hosts for other roles."},
            {"expires_at", expires_at, optional({.format = kTime.format, .max = 64})}};
  }
};

struct TokenCertificate {
  std::string key = {};

  Object table() {
    return {{"key", key, text(limits::kKeyNameBytes, limits::kKeyNameBytes),
             "SHA-256 hash of the certificate's public key bits, in lower-case hexadecimal."}};
  }
};

constexpr Route<List<ListedToken>> kListTokens{"/api/v1/tokens"};
constexpr Route<CreatedToken, NewToken> kCreateToken{kListTokens.path, Method::kPost};
constexpr Route<> kRevokeToken{"/api/v1/tokens/{id}", Method::kDelete};
constexpr Route<> kConfirmToken{"/api/v1/tokens/{id}/confirm", Method::kPost};
constexpr Route<Nothing, TokenCertificate> kAddTokenCertificate{"/api/v1/tokens/{id}/certificates",
                                                                Method::kPost};

}  // namespace patronus::contract
