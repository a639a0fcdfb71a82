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
  BODY();
  std::string FIELD(id);
  std::string FIELD(name);
  Time FIELD(created_at);
};

struct Factors {
  BODY("Factors");
  bool FIELD(totp);
  std::vector<OwnPasskey> FIELD(passkeys);
  uint64_t FIELD(recovery_codes, "Number of unused recovery codes.");
};

struct RecoveryCodes {
  BODY("RecoveryCodes");
  std::vector<std::string> FIELD(
      recovery_codes,
      "Shown only once. Empty unless new codes were generated, such as when the first factor is "
      "added.");
};

struct TotpSecret {
  BODY();
  std::string FIELD(challenge);
  std::string FIELD(secret, "Base32-encoded secret for manual entry in the authenticator app.");
  std::string FIELD(uri);
  std::vector<std::string> FIELD(qr_code, "QR code for the URI, as rows in which 1 is a dark module.");
};

struct NewTotp {
  BODY();
  std::string FIELD(challenge);
  std::string FIELD(code, "The current code from the authenticator app.");
};

struct NewPasskey {
  BODY();
  std::string FIELD(name, text(1, limits::kPasskeyNameBytesMax));
  std::string FIELD(client_data,
                    "The clientDataJSON from the response. This field, authenticator_data and public_key are "
                    "base64url-encoded.");
  std::string FIELD(authenticator_data, "The result of getAuthenticatorData().");
  std::string FIELD(public_key, "The result of getPublicKey().");
};

constexpr Route<Factors> kGetFactors{"/api/v1/auth/factors"};
constexpr Route<TotpSecret> kCreateTotpSecret{"/api/v1/auth/totp/secret", Method::kPost};
constexpr Route<RecoveryCodes, NewTotp> kAddTotp{"/api/v1/auth/totp", Method::kPost};
constexpr Route<> kRemoveTotp{kAddTotp.path, Method::kDelete};
constexpr Route<RecoveryCodes, NewPasskey> kAddPasskey{"/api/v1/auth/passkeys", Method::kPost};
constexpr Route<> kRemovePasskey{"/api/v1/auth/passkeys/{id}", Method::kDelete};
constexpr Route<RecoveryCodes> kReplaceRecoveryCodes{"/api/v1/auth/recovery-codes", Method::kPost};

}  // namespace patronus::contract
