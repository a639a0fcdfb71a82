// Simulated cryptography: deterministic "random" numbers from a seed, and hashes instead of real algorithms.
// It detects another key, another label and any changed byte, but protects against no attacker.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::sim {

class SimCrypto : public auth::Crypto {
 public:
  // Nodes of a cluster share the secret. `seed` determines this node's random numbers.
  SimCrypto(std::string_view cluster_secret, uint64_t seed);

  [[nodiscard]] std::string random(size_t bytes) override;
  [[nodiscard]] auth::KeyPair make_signing_key() override;
  [[nodiscard]] std::string sign(std::string_view private_key, std::string_view bytes) override;
  [[nodiscard]] bool verify(std::string_view public_key, std::string_view bytes,
                            std::string_view signature) override;
  [[nodiscard]] std::string wrap(std::string_view plain, std::string_view associated) override;
  [[nodiscard]] std::optional<std::string> unwrap(std::string_view wrapped,
                                                  std::string_view associated) override;
  [[nodiscard]] std::string_view mac_key(std::string_view label) override;
  [[nodiscard]] std::string keyed_mac(std::string_view key, std::string_view bytes) override;

 private:
  uint64_t secret_;
  Random random_;
  std::string mac_key_;  // the last one that was asked for
};

// A node's secrets, by their texts.
[[nodiscard]] std::vector<auth::ClusterSecret> sim_secrets(const std::vector<std::string_view>& texts,
                                                           uint64_t seed);

}  // namespace patronus::sim
