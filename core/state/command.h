// Writes of clients, as they are in the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/state/operations.h"
#include "core/state/result.h"

namespace patronus {

// Identifies a write by its node and number, so that it is applied once even if it is in the log twice.
struct Origin {
  Incarnation incarnation;
  uint64_t sequence = 0;
  uint64_t resolved_below = 0;  // the node waits for none of its writes below this

  void serialize(auto& ar) {
    ar(incarnation);
    ar(sequence);
    ar(resolved_below);
    ar.check(incarnation && sequence > 0 && resolved_below <= sequence);
  }
  friend bool operator==(const Origin&, const Origin&) = default;
};

// A client's own name for a write, so that it can repeat the request after it has lost the response.
struct IdempotencyKey {
  std::string user;  // the scope; empty without accounts
  std::string key;
  uint64_t body_hash = 0;  // of the whole request; another request with the same key is refused

  void serialize(auto& ar) {
    ar(user, limits::kIdempotencyKeyBytesMax);
    ar(key, limits::kIdempotencyKeyBytesMax);
    ar(body_hash);
  }
  friend bool operator==(const IdempotencyKey&, const IdempotencyKey&) = default;
};

// For whom a write is done. The node that takes the write checks this, and apply() checks it again.
struct Authority {
  std::string session;  // empty: a program with a token
  std::string user;     // the id of a user, or of a token
  // The role that the write needs; kViewer: any. From protocol::kNamespaces on, writes of keys need the right
  // to their namespaces instead.
  UserRole role = UserRole::kViewer;

  void serialize(auto& ar) {
    ar(session, limits::kAccountIdBytesMax);
    ar(user, limits::kAccountIdBytesMax);
    ar(role, UserRole::kAdmin);
  }
  friend bool operator==(const Authority&, const Authority&) = default;
};

struct Command {
  Origin origin;
  std::optional<IdempotencyKey> idempotency;
  WriteOp op;
  // nullopt: the system's own write, or checked in another way.
  std::optional<Authority> authority = std::nullopt;
  std::string x_request_id = {};  // id of the client's request, for the logs of all nodes; empty: none

  void serialize_head(auto& ar) {
    ar(origin);
    ar(x_request_id, limits::kRequestIdBytesMax);
    ar(authority);
    ar(idempotency);
  }
  void serialize(auto& ar) {
    serialize_head(ar);
    ar(op);
  }
  friend bool operator==(const Command&, const Command&) = default;
};

// In the oldest protocol version that can express it, which is the first byte.
// `is_valid` tells whether decode_command() accepts the result: no field is above its limit.
[[nodiscard]] std::string encode_command(const Command& command, bool* is_valid = nullptr);
// True if the operation, or the command in these bytes, sets the cluster's wall time back.
[[nodiscard]] bool corrects_time(const WriteOp& op);
[[nodiscard]] bool corrects_time(std::string_view bytes);
[[nodiscard]] bool continues_long_write(std::string_view bytes);
[[nodiscard]] bool finishes_restore(std::string_view bytes);
// The protocol version that a node must speak to decode the command. Later versions may have any bytes after
// it.
[[nodiscard]] protocol::Version protocol_of_command(std::string_view bytes);
// nullopt if the bytes are not exactly one command within the limits.
[[nodiscard]] std::optional<Command> decode_command(std::string_view bytes);
// Decodes only the origin, which comes first; for commands that another node has forwarded.
[[nodiscard]] std::optional<Origin> decode_origin(std::string_view bytes);

// Decodes only the membership change, if the command is one. The leader checks it before it appends the
// command, to protect the majority.
[[nodiscard]] std::optional<MemberOp> decode_membership(std::string_view bytes);
// Decodes only RedisOp::serialize_head(), if the command is one.
[[nodiscard]] std::optional<RedisOp> decode_redis_head(std::string_view bytes);
// True if the command raises the cluster's version; if it begins or ends the hold of that version.
[[nodiscard]] bool raises_version(std::string_view bytes);
[[nodiscard]] bool changes_hold(std::string_view bytes);

}  // namespace patronus
