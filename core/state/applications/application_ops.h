// The operations on applications (core/state/rights/application.h). Each changes the application, its tokens
// and its namespaces in one entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/key_ops.h"
#include "core/state/rights/application.h"

namespace patronus {

struct NamedToken {
  std::string id;
  ApiToken token;

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(token);
  }
  friend bool operator==(const NamedToken&, const NamedToken&) = default;
};

// Creates or changes an application. Fails with kNameTaken if another application owns one of its namespaces
// or hosts.
struct PutApplicationOp {
  static constexpr uint8_t kTag = 0;
  std::string name;
  Application application;
  Index expected;                        // its mod_revision; 0: it must be new
  std::optional<NamedToken> token = {};  // a new application's first token, unless it adopts existing tokens

  void serialize(auto& ar) {
    ar(name, limits::kNamespaceBytesMax);
    ar(application);
    ar(expected);
    ar(token);
    ar.needs(protocol::kApplications);
  }
  friend bool operator==(const PutApplicationOp&, const PutApplicationOp&) = default;
};

// Adds a token to an application, and shortens the lifetime of the tokens that it replaces. Also deletes the
// application's expired tokens.
struct RotateApplicationOp {
  static constexpr uint8_t kTag = 1;
  std::string name;
  NamedToken token;
  std::vector<std::string> replaced;  // ids
  int64_t overlap_ms = 0;             // how long the replaced tokens stay valid at most

  void serialize(auto& ar) {
    ar(name, limits::kNamespaceBytesMax);
    ar(token);
    ar(replaced, limits::kApiTokensMax, 4, limits::kAccountIdBytesMax);
    ar(overlap_ms);
    ar.check(overlap_ms >= 0 && overlap_ms <= limits::kOverlapSecondsMax * 1000);
    ar.needs(protocol::kApplications);
  }
  friend bool operator==(const RotateApplicationOp&, const RotateApplicationOp&) = default;
};

// Deletes an application with its tokens, and the keys, histories, locks and settings of its namespaces.
// WriteResult::number is the number of deleted keys.
struct RemoveApplicationOp {
  static constexpr uint8_t kTag = 2;
  std::string name;
  Expected expected = {};

  void serialize(auto& ar) {
    ar(name, limits::kNamespaceBytesMax);
    ar(expected);
    ar.needs(protocol::kApplications);
  }
  friend bool operator==(const RemoveApplicationOp&, const RemoveApplicationOp&) = default;
};

// Makes the administrator `user_id` the owner of an API token, as if they had created it.
struct ConfirmTokenOp {
  static constexpr uint8_t kTag = 3;
  std::string id;
  std::string user_id;

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar(user_id, limits::kAccountIdBytesMax);
    ar.needs(protocol::kClosedAccess);
  }
  friend bool operator==(const ConfirmTokenOp&, const ConfirmTokenOp&) = default;
};

using ApplicationOp =
    std::variant<PutApplicationOp, RotateApplicationOp, RemoveApplicationOp, ConfirmTokenOp>;

}  // namespace patronus
