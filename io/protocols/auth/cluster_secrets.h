// The cluster secrets that a node has, and which of them count. The secret is replaced in three steps:
//
//   1. Every node gets the new secret beside the old one, and accepts what was made with either.
//   2. The state's SecretRecord names the new one as active, so everything new is made with that.
//   3. The record retires the old one, and no node accepts it any more.
//
// Programs' tokens and sites' probe keys are derived from the secret too, and must outlive it. So the record
// keeps the keys that they were derived with, encrypted with the active secret.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/rights/cluster_settings.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

struct ClusterSecret {
  std::string text;  // as it is written in a node's settings
  std::unique_ptr<Crypto> crypto;
};

inline constexpr size_t kFingerprintChars = 12;
// A short identifier of a secret that reveals nothing about it.
[[nodiscard]] std::string fingerprint_of(Crypto& secret);

class ClusterSecrets final : public Crypto {
 public:
  // `secrets` must not be empty.
  explicit ClusterSecrets(std::vector<ClusterSecret> secrets);
  ~ClusterSecrets() override;
  ClusterSecrets(const ClusterSecrets&) = delete;
  ClusterSecrets& operator=(const ClusterSecrets&) = delete;

  // Call this when the secrets in the node's settings have changed.
  void replace(std::vector<ClusterSecret> secrets, const StateView& store);
  // Selects the active secret from the state. Call this when the state's SecretRecord or signing key may have
  // changed.
  void follow(const StateView& store);

  // The fingerprints of all secrets in the node's settings.
  [[nodiscard]] const std::vector<std::string>& fingerprints() const { return fingerprints_; }
  // The state's record. If the state has none, the result names only the active secret.
  [[nodiscard]] const SecretRecord& record() const { return record_; }
  // True if the state names a secret that this node doesn't have.
  [[nodiscard]] bool lacks_active() const { return lacks_active_; }
  // The secrets that aren't retired, a line each, for a node that joins.
  [[nodiscard]] std::string text() const;
  // The active secret alone, without kept keys.
  [[nodiscard]] Crypto& active() { return *active_; }
  [[nodiscard]] bool has_retired() const;
  // True if mac() uses a key that was kept from an earlier secret for this input.
  [[nodiscard]] bool uses_kept_key(std::string_view label, std::string_view bytes) const {
    return kept_key(label, bytes) != nullptr;
  }

  // Returns the record that makes this node's secret with this fingerprint active. `probe_inputs` are the
  // inputs from which the sites' current probe keys are derived. nullopt if too many keys would have to be
  // kept.
  [[nodiscard]] std::optional<SecretRecord> switched_to(const std::string& fingerprint,
                                                        const std::vector<std::string>& probe_inputs);
  // The record that retires the previous secret.
  [[nodiscard]] SecretRecord retired() const;

  // Crypto. unwrap() tries all accepted secrets, and mac() uses a kept key if there is one for its input.
  [[nodiscard]] std::string random(size_t bytes) override { return active_->random(bytes); }
  [[nodiscard]] KeyPair make_signing_key() override { return active_->make_signing_key(); }
  [[nodiscard]] std::string sign(std::string_view private_key, std::string_view bytes) override {
    return active_->sign(private_key, bytes);
  }
  [[nodiscard]] bool verify(std::string_view public_key, std::string_view bytes,
                            std::string_view signature) override {
    return active_->verify(public_key, bytes, signature);
  }
  [[nodiscard]] std::string wrap(std::string_view plain, std::string_view associated) override {
    return active_->wrap(plain, associated);
  }
  [[nodiscard]] std::optional<std::string> unwrap(std::string_view wrapped,
                                                  std::string_view associated) override;
  [[nodiscard]] std::string_view mac_key(std::string_view label) override { return active_->mac_key(label); }
  [[nodiscard]] std::string keyed_mac(std::string_view key, std::string_view bytes) override {
    return active_->keyed_mac(key, bytes);
  }
  [[nodiscard]] std::string mac(std::string_view label, std::string_view bytes) override {
    return keyed_mac(key_for(label, bytes), bytes);
  }
  [[nodiscard]] std::span<Crypto* const> accepted() override { return accepted_; }

 private:
  void take(std::vector<ClusterSecret> secrets);
  void wipe_kept_keys();
  [[nodiscard]] Crypto* find(std::string_view fingerprint) const;
  [[nodiscard]] bool is_retired(const std::string& fingerprint) const;
  [[nodiscard]] const std::string* kept_key(std::string_view label, std::string_view bytes) const;
  [[nodiscard]] std::string_view key_for(std::string_view label, std::string_view bytes);

  std::vector<ClusterSecret> secrets_;
  std::vector<std::string> fingerprints_;  // in the same order
  SecretRecord record_;
  std::vector<std::string> kept_keys_;  // record_.kept, decrypted; a key that can't be decrypted is empty
  Crypto* active_ = nullptr;
  std::vector<Crypto*> accepted_;  // the active one first
  bool lacks_active_ = false;
};

}  // namespace patronus::auth
