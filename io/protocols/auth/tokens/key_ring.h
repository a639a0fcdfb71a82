// The cluster's signing keys, decrypted with the cluster secret when they are needed.
#pragma once

#include <optional>
#include <string>

#include "core/state/accounts/accounts.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// False also if there is no signing key.
[[nodiscard]] bool opens_signing_key(Crypto& crypto, const Accounts& accounts);

class KeyRing {
 public:
  explicit KeyRing(Crypto& crypto) : crypto_(crypto) {}

  struct Signer {
    std::string kid;
    std::string private_key;
  };
  // The key that signs now. Null if there is none, or if it can't be decrypted because this node's cluster
  // secret is wrong. Valid until the next call.
  [[nodiscard]] const Signer* signer(const Accounts& accounts);
  // True if there is a key that can't be decrypted.
  [[nodiscard]] bool is_locked(const Accounts& accounts) {
    return accounts.active_key() != nullptr && signer(accounts) == nullptr;
  }

  // The node has other secrets, which may open the key.
  void try_again() { locked_kid_.clear(); }

  // Creates the key that will replace the active one, encrypted for replication.
  [[nodiscard]] AddSigningKeyOp make_key(const Accounts& accounts);

 private:
  Crypto& crypto_;
  std::optional<Signer> open_;
  std::string locked_kid_;  // a key that could not be decrypted, so as not to try again
};

}  // namespace patronus::auth
