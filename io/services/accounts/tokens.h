// Tokens of programs. A program sends its token like an access token. It is valid until it expires or is
// revoked, on every node.
#pragma once

#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/schemas.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

inline const Object kToken{
    "Token",
    {{"id", kText},
     {"name", kText},
     {"role", kRole},
     {"namespaces", list_of(kText), "Empty: no limit, unless it has a redis_namespace or etcd_namespace."},
     {"redis_namespace", or_null(kText),
      "The namespace of its Redis database 0, if it has databases of its own."},
     {"etcd_namespace", or_null(kText), "That of its keys of etcd's API, if it has one of its own."},
     {"hosts", or_null(list_of(kText)), "Of the applications whose login it passes. null: no such limit."},
     {"certificates", kInteger, "How many client certificates stand for it."},
     {"created_at", kTime},
     {"created_by", kText, "A user's id."},
     {"expires_at", or_null(kTime)}}};

// GET /auth/me of a program.
[[nodiscard]] Step own_token(const AccountService& node, const Caller& caller);

}  // namespace patronus::api
