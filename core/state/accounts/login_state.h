// A user's second factors and identity provider account, and which one-time codes the user has spent. The
// node that receives a login verifies codes and signatures. apply() decides whether they were used before, so
// each works only once in the whole cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "core/state/result.h"

namespace patronus {

// A nonce that a client may respond to only once.
struct Challenge {
  std::string id;
  int64_t expires_lease_ms = 0;

  void serialize(auto& ar) {
    ar(id, limits::kAccountIdBytesMax);
    ar.time(expires_lease_ms);
  }
  friend bool operator==(const Challenge&, const Challenge&) = default;
};

struct Passkey {
  std::string id;          // the credential id that the authenticator has chosen
  std::string public_key;  // a SubjectPublicKeyInfo in DER
  std::string name;
  uint64_t uses = 0;  // the authenticator's signature counter; many always report 0
  int64_t created_wall_ms = 0;

  void serialize(auto& ar) {
    ar(id, limits::kPasskeyIdBytesMax);
    ar(public_key, limits::kPasskeyBytesMax);
    ar(name, limits::kPasskeyNameBytesMax);
    ar(uses);
    ar.time(created_wall_ms);
  }
  friend bool operator==(const Passkey&, const Passkey&) = default;
};

// Time-based one-time passwords (RFC 6238) for an authenticator app.
struct Totp {
  std::string seed;   // its secret is derived from this and the cluster secret
  uint64_t step = 0;  // the time of the last code that was used; only later ones count

  void serialize(auto& ar) {
    ar(seed, limits::kAccountIdBytesMax);
    ar(step);
  }
  friend bool operator==(const Totp&, const Totp&) = default;
};

struct Factors {
  std::optional<Totp> totp;
  std::vector<Passkey> passkeys;
  std::vector<std::string> recovery_codes;  // hashes of the unused ones

  [[nodiscard]] bool any() const { return totp || !passkeys.empty(); }

  void serialize(auto& ar) {
    ar(totp);
    ar(passkeys, limits::kPasskeysMax, 28);
    ar(recovery_codes, limits::kRecoveryCodes, 4, limits::kAccountIdBytesMax);
  }
  friend bool operator==(const Factors&, const Factors&) = default;
};

// Who a user is at an OpenID Connect provider.
struct ProviderAccount {
  std::string issuer;
  std::string subject;
  bool has_role_by_group = false;  // the role comes from a group, so it ends when no group grants a role

  void serialize(auto& ar) {
    ar(issuer, limits::kIssuerBytesMax);
    ar(subject, limits::kSubjectBytesMax);
    ar(has_role_by_group);
  }
  friend bool operator==(const ProviderAccount&, const ProviderAccount&) = default;
};

struct LoginState {
  Factors factors;
  std::optional<ProviderAccount> provider;
  std::vector<Challenge> answered;  // used challenges, kept until they expire

  void serialize(auto& ar) {
    ar(factors);
    ar(provider);
    ar(answered, limits::kChallengesMax, 12);
  }
  friend bool operator==(const LoginState&, const LoginState&) = default;
};

// The credential that a login has presented, besides a password.
struct LoginProof {
  enum class Kind : uint8_t {
    kNone = 1,
    kTotp = 2,          // `id` is its seed, `number` the code's step
    kRecoveryCode = 3,  // `id` is its hash
    kPasskey = 4,       // `id` is that of the passkey, `number` its count of uses
    kProvider = 5,
    kConfirmed = 6,  // the user has confirmed the login in the session `id`
  };
  Kind kind = Kind::kNone;
  std::string id = {};
  uint64_t number = 0;
  Challenge challenge = {};  // for kPasskey, kProvider and kConfirmed

  void serialize(auto& ar) {
    ar(kind, Kind::kConfirmed);
    ar(id, limits::kPasskeyIdBytesMax);
    ar(number);
    ar(challenge);
  }
  friend bool operator==(const LoginProof&, const LoginProof&) = default;
};

// These mark a challenge or proof as used. They return kUnauthorized if it was used before, has expired, or
// is not the user's. After a failure, the caller must discard `state`.
[[nodiscard]] Outcome use_up(LoginState& state, const Challenge& challenge, int64_t lease_ms);
[[nodiscard]] Outcome use_up(LoginState& state, const LoginProof& proof, int64_t lease_ms);

}  // namespace patronus
