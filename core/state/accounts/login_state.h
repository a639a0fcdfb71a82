// What a user logs in with besides a password, and what of it is used up. The node that takes a request
// checks codes and signatures. The log decides whether they were used before, so each works once in the whole
// cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "core/state/result.h"

namespace patronus {

// Something random that a client was given to answer once.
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
  std::string id;          // as the authenticator has chosen it
  std::string public_key;  // a SubjectPublicKeyInfo in DER
  std::string name;
  uint64_t uses = 0;  // as the authenticator counts them; many always say 0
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

// For an authenticator app.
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
  bool has_role_by_group = false;  // so the role ends when no group gives one any more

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
  std::vector<Challenge> answered;  // until they expire

  void serialize(auto& ar) {
    ar(factors);
    ar(provider);
    ar(answered, limits::kChallengesMax, 12);
  }
  friend bool operator==(const LoginState&, const LoginState&) = default;
};

// What a login has shown, besides a password.
struct LoginProof {
  enum class Kind : uint8_t {
    kNone = 1,
    kTotp = 2,          // `id` is its seed, `number` the code's step
    kRecoveryCode = 3,  // `id` is its hash
    kPasskey = 4,       // `id` is that of the passkey, `number` its count of uses
    kProvider = 5,
    kConfirmed = 6,  // by the user in the session `id`
  };
  Kind kind = Kind::kNone;
  std::string id = {};
  uint64_t number = 0;
  Challenge challenge = {};  // for kPasskey and later ones

  void serialize(auto& ar) {
    ar(kind, Kind::kConfirmed);
    ar(id, limits::kPasskeyIdBytesMax);
    ar(number);
    ar(challenge);
  }
  friend bool operator==(const LoginProof&, const LoginProof&) = default;
};

// These return kUnauthorized for what is used, expired or not the user's. After a failure, `state` must be
// dropped.
[[nodiscard]] Outcome use_up(LoginState& state, const Challenge& challenge, int64_t lease_ms);
[[nodiscard]] Outcome use_up(LoginState& state, const LoginProof& proof, int64_t lease_ms);

}  // namespace patronus
