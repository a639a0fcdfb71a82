// The caller's second factors.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct OwnPasskey {
  std::string id = {};
  std::string name = {};
  Time created_at = {};

  Object table() { return {{"id", id}, {"name", name}, {"created_at", created_at}}; }
};

struct Factors {
  bool totp = false;
  std::vector<OwnPasskey> passkeys = {};
  uint64_t recovery_codes = 0;

  Object table() {
    return {
        "Factors",
        {{"totp", totp}, {"passkeys", passkeys}, {"recovery_codes", recovery_codes, "How many are unused."}}};
  }
};

struct RecoveryCodes {
  std::vector<std::string> recovery_codes = {};

  Object table() {
    return {"RecoveryCodes",
            {{"recovery_codes", recovery_codes,
              "Shown only here. Empty unless they are new, as with the first factor."}}};
  }
};

struct TotpSecret {
  std::string challenge = {};
  std::string secret = {};
  std::string uri = {};
  std::vector<std::string> qr_code = {};

  Object table() {
    return {{"challenge", challenge},
            {"secret", secret, "In base32, to type into the app."},
            {"uri", uri},
            {"qr_code", qr_code, "Of the URI, as rows in which 1 is dark."}};
  }
};

struct NewTotp {
  std::string challenge = {};
  std::string code = {};

  Object table() { return {{"challenge", challenge}, {"code", code, "The app's present one."}}; }
};

struct NewPasskey {
  std::string name = {};
  std::string client_data = {};
  std::string authenticator_data = {};
  std::string public_key = {};

  Object table() {
    return {
        {"name", name, text(1, limits::kPasskeyNameBytesMax)},
        {"client_data", client_data, "The response's clientDataJSON. This and the next are in base64url."},
        {"authenticator_data", authenticator_data, "From getAuthenticatorData()."},
        {"public_key", public_key, "From getPublicKey()."}};
  }
};

constexpr Route<Factors> kGetFactors{"/api/v1/auth/factors"};
constexpr Route<TotpSecret> kCreateTotpSecret{"/api/v1/auth/totp/secret", Method::kPost};
constexpr Route<RecoveryCodes, NewTotp> kAddTotp{"/api/v1/auth/totp", Method::kPost};
constexpr Route<> kRemoveTotp{kAddTotp.path, Method::kDelete};
constexpr Route<RecoveryCodes, NewPasskey> kAddPasskey{"/api/v1/auth/passkeys", Method::kPost};
constexpr Route<> kRemovePasskey{"/api/v1/auth/passkeys/{id}", Method::kDelete};
constexpr Route<RecoveryCodes> kReplaceRecoveryCodes{"/api/v1/auth/recovery-codes", Method::kPost};

}  // namespace patronus::contract
