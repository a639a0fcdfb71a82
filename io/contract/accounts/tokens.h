// Tokens of programs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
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

  Object table() {
    return {
        "Token",
        {{"id", id},
         {"name", name},
         {"role", role, kRole},
         {"namespaces", namespaces, "Empty: no limit, unless it has a redis_namespace or etcd_namespace."},
         {"redis_namespace", redis_namespace, kOrNull,
          "The namespace of its Redis database 0, if it has databases of its own."},
         {"etcd_namespace", etcd_namespace, kOrNull,
          "That of its keys of etcd's API, if it has one of its own."},
         {"hosts", hosts, "Of the applications whose login it passes. null: no such limit."},
         {"certificates", certificates, kLater, "How many client certificates stand for it."},
         {"created_at", created_at},
         {"created_by", created_by, "A user's id."},
         {"expires_at", expires_at, kOrNull}}};
  }
};

struct ListedToken : Token {
  Time last_used_at = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {
        "",
        {{"last_used_at", last_used_at, kOrNull, "A use at another node may show five minutes too early."}},
        &table_of<Token>()};
  }
};

struct CreatedToken : Token {
  std::string token = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"", {{"token", token, "For Authorization: Bearer."}}, &table_of<Token>()}; }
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
    return {
        {"name", name, text(1, limits::kApiTokenNameBytesMax)},
        {"role", role, kRole},
        {"namespaces", namespaces,
         optional(list_of(text(1, limits::kNamespaceBytesMax), limits::kApiTokenNamespacesMax)),
         "Permits only keys and locks in these namespaces. Without it: everything that the role permits."},
        {"redis_namespace", redis_namespace, optional(text(1, limits::kRedisNamespaceBytesMax)),
         "Gives the token 16 Redis databases of its own: the namespaces NAME and NAME-1 to NAME-15. It "
         "permits only these, and `namespaces`."},
        {"etcd_namespace", etcd_namespace, optional(text(1, limits::kNamespaceBytesMax)),
         "Gives the token a namespace of its own for etcd's API. It permits only that, and the others that "
         "it names."},
        {"hosts", hosts, optional(list_of(text(limits::kAddressBytesMax), limits::kApiTokenHostsMax)),
         "Of the applications whose login it passes. Without it: none for the role member, and otherwise "
         "all."},
        {"expires_at", expires_at, optional({.format = kTime.format, .max = 64})}};
  }
};

struct TokenCertificate {
  std::string key = {};

  Object table() {
    return {{"key", key, since(protocol::kNamespaces, text(limits::kKeyNameBytes, limits::kKeyNameBytes)),
             "The SHA-256 of its public key's bits, in lower-case hexadecimal."}};
  }
};

constexpr Route<List<ListedToken>> kListTokens{"/api/v1/tokens"};
constexpr Route<CreatedToken, NewToken> kCreateToken{kListTokens.path, Method::kPost};
constexpr Route<> kRevokeToken{"/api/v1/tokens/{id}", Method::kDelete};
constexpr Route<Nothing, TokenCertificate> kAddTokenCertificate{"/api/v1/tokens/{id}/certificates",
                                                                Method::kPost};

}  // namespace patronus::contract
