// The caller's second factors.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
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
    return {"Factors",
            {{"totp", totp},
             {"passkeys", passkeys},
             {"recovery_codes", recovery_codes, "Number of unused recovery codes."}}};
  }
};

struct RecoveryCodes {
  std::vector<std::string> recovery_codes = {};

  Object table() {
    return {"RecoveryCodes",
            {{"recovery_codes", recovery_codes,
              "Shown only once. Empty unless new codes were generated, such as when the first factor is "
              "added."}}};
  }
};

struct TotpSecret {
  std::string challenge = {};
  std::string secret = {};
  std::string uri = {};
  std::vector<std::string> qr_code = {};

  Object table() {
    return {{"challenge", challenge},
            {"secret", secret, "Base32-encoded secret for manual entry in the authenticator app."},
            {"uri", uri},
            {"qr_code", qr_code, "QR code for the URI, as rows in which 1 is a dark module."}};
  }
};

struct NewTotp {
  std::string challenge = {};
  std::string code = {};

  Object table() {
    return {{"challenge", challenge}, {"code", code, "The current code from the authenticator app."}};
  }
};

struct NewPasskey {
  std::string name = {};
  std::string client_data = {};
  std::string authenticator_data = {};
  std::string public_key = {};

  Object table() {
    return {{"name", name, text(1, limits::kPasskeyNameBytesMax)},
            {"client_data", client_data,
             "The clientDataJSON from the response. This field, authenticator_data and public_key are "
             "base64url-encoded."},
            {"authenticator_data", authenticator_data, "The result of getAuthenticatorData()."},
            {"public_key", public_key, "The result of getPublicKey()."}};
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
